package dev.balsa.bench.network;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.chaos.plan.FaultKind;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ClientFaultTest {
    @Test
    void coversEveryNetworkFaultOfTheHarness() {
        assertEquals(
                List.of(),
                Stream.of(FaultKind.values())
                        .filter(FaultKind::isNetwork)
                        .filter(kind -> Stream.of(ClientFault.values()).noneMatch(each -> each.kind() == kind))
                        .toList());
    }
}
