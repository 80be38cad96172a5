package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/** Records what a group member does, whichever client library it uses. Partitions print as {@code topic-number}. */
record MemberHistory(WorkloadContext context, int process, String group) {
    String member() {
        return "m" + process;
    }

    void gained(Collection<?> partitions, long generation) {
        if (!partitions.isEmpty()) {
            context.history().event(new HistoryEvent.Gained(process, group, member(), generation, names(partitions)));
        }
    }

    void revoked(Collection<?> partitions, boolean isLost) {
        if (!partitions.isEmpty()) {
            context.history().event(new HistoryEvent.Revoked(process, group, member(), names(partitions), isLost));
        }
    }

    private static List<String> names(Collection<?> partitions) {
        return partitions.stream().map(Object::toString).sorted().toList();
    }

    /**
     * Records the invocation of a commit of all these records.
     *
     * @param offsets receives each partition's number and next offset
     */
    PendingOperation invokeCommit(List<Response.Batch> batches, BiConsumer<Integer, Long> offsets) {
        Map<String, Long> next = new HashMap<>();
        batches.forEach(batch -> next.put(batch.partition(), batch.offsets()[batch.offsets().length - 1] + 1));
        next.forEach(
                (name, offset) -> offsets.accept(Integer.valueOf(name.substring(name.lastIndexOf('-') + 1)), offset));
        return context.invoke(process, new Request.Commit(group, member(), next, false));
    }
}
