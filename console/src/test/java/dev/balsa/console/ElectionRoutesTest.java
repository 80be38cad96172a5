package dev.balsa.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.api.admin.ActivityApi.Election;
import dev.balsa.broker.api.admin.ActivityApi.Elections;
import dev.balsa.broker.metadata.PartitionId;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ElectionRoutesTest {
    @Test
    void mergesTheElectionsAfterABrokerFailure() {
        List<Election> elections = IntStream.range(0, 10_000)
                .mapToObj(i -> new Election(100 + i / 10, i == 0 ? null : new PartitionId("t", i), 2, 3, 1 + i % 2))
                .toList();
        assertEquals(
                List.of("3>1 4999 5", "3>2 5000 5", "3>1 1 1"),
                ElectionRoutes.timeline(new Elections(0, elections), 0).bursts().stream()
                        .map(burst -> burst.from() + ">" + burst.to() + " " + burst.count() + " "
                                + burst.examples().size())
                        .toList());
    }

    @Test
    void shortensThePeriodWhenItOmitsOldBursts() {
        List<Election> elections = IntStream.range(0, 1_500)
                .mapToObj(i -> new Election(10_000L * i, null, i, 1, 1))
                .toList();
        ElectionRoutes.Timeline timeline = ElectionRoutes.timeline(new Elections(0, elections), 0);
        assertEquals(1_000, timeline.bursts().size());
        assertEquals(5_000_000, timeline.sinceMs());
    }
}
