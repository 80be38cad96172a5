package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.GroupDescription;
import dev.balsa.client.admin.OffsetSpec;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Cycles through queries for a group's assignment, its committed offsets, and partition end offsets. */
final class Inspector implements Client {
    private final int process;
    private final WorkloadContext context;
    private final BalsaAdmin admin;
    private final String group;

    private int iteration;

    Inspector(int process, WorkloadContext context, BalsaAdmin admin, String group) {
        this.process = process;
        this.context = context;
        this.admin = admin;
        this.group = group;
    }

    @Override
    public void act() {
        int what = iteration++;
        switch (what % 3) {
            case 0 -> query(new Request.Owners(group), this::owners);
            case 1 -> query(new Request.Committed(group), this::committed);
            default -> {
                TopicPartition partition = context.partition(what / 3);
                query(
                        new Request.End(partition.toString()),
                        () -> new Response.EndOffset(admin.listOffset(partition, new OffsetSpec.Latest())));
            }
        }
    }

    private void query(Request request, Supplier<Response> call) {
        PendingOperation operation = context.invoke(process, request);
        try {
            operation.succeeded(call.get());
        } catch (BalsaException e) {
            // Reads have no side effects, so the failure is definite.
            operation.rejected(FailedCall.of(e));
        }
    }

    private Response owners() {
        return new Response.Owned(admin.groups().describe(group, false).members().stream()
                .map(member -> new Request.Ownership(member.memberId(), owned(member)))
                .toList());
    }

    /** A member owns a partition until it acknowledges the revocation. */
    private static List<String> owned(GroupDescription.Member member) {
        return Stream.concat(member.assigned().stream(), member.revoking().stream())
                .map(TopicPartition::toString)
                .distinct()
                .sorted()
                .toList();
    }

    private Response committed() {
        Map<String, Long> offsets = new TreeMap<>();
        admin.groups().committed(group).forEach((partition, offset) -> offsets.put(partition.toString(), offset));
        return new Response.Offsets(offsets);
    }

    @Override
    public void close() {
        admin.close();
    }
}
