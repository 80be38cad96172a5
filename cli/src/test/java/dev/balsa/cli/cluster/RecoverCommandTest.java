package dev.balsa.cli.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.RecoveryPlan;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RecoverCommandTest {
    @Test
    void namesTheSideEffectsOfWhatItRecovers() {
        assertEquals("", sideEffects());
        assertTrue(sideEffects("orders").contains("deleted shortly before the loss may return"));
        assertFalse(sideEffects("orders", "__groups").contains("object.store.takeover"));
        assertTrue(sideEffects("__metadata").contains("New records reuse the offsets"), "more partitions may follow");
        assertTrue(sideEffects("__metadata").contains("NO BACKUPS until you set object.store.takeover"));
    }

    private static String sideEffects(String... topics) {
        List<RecoveryPlan.Partition> partitions = Stream.of(topics)
                .map(topic -> new RecoveryPlan.Partition(new TopicPartition(topic, 0), List.of(2, 3), 1, 0, ""))
                .toList();
        return String.join("\n", RecoverCommand.sideEffects(new RecoveryPlan(false, partitions, List.of())));
    }
}
