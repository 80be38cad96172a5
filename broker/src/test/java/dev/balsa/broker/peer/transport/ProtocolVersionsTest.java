package dev.balsa.broker.peer.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.proto.internal.v1.PeerHello;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProtocolVersionsTest {
    @ParameterizedTest
    @CsvSource({"2, 2, 2", "1, 2, 2", "2, 9, 3", "3, 4, 3", "1, 1, -1", "4, 5, -1"})
    void highestCommonVersionIsChosen(int min, int max, int expected) {
        PeerHello hello = PeerHello.newBuilder()
                .setProtocolVersion(min)
                .setMaxProtocolVersion(max)
                .build();
        assertEquals(
                expected,
                new ProtocolVersions(2, 3).negotiate(ProtocolVersions.of(hello)).orElse(-1));
    }
}
