package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.DescribeGroupRequest;
import dev.balsa.proto.v1.GroupMember;
import dev.balsa.proto.v1.GroupServiceGrpc;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Asks a group's coordinator in turn for the owners of its partitions and for its committed offsets. */
final class GroupInspector extends RawClient {
    private final String group;
    private int iteration;

    GroupInspector(ClientProcess process, WorkloadContext context, String group) {
        super(process, context);
        this.group = group;
    }

    @Override
    public void act() {
        boolean describes = iteration++ % 2 == 0;
        PendingOperation operation = invoke(describes ? new Request.Owners(group) : new Request.Committed(group));
        Consumer<Response> done = response -> {
            operation.succeeded(response);
            endIteration();
        };
        Consumer<FailedCall> failed = failure -> {
            operation.rejected(failure);
            endIteration();
        };
        if (describes) {
            call(
                    GroupServiceGrpc.getDescribeGroupMethod(),
                    DescribeGroupRequest.newBuilder().setGroup(group).build(),
                    response -> done.accept(new Response.Owned(response.getMembersList().stream()
                            .map(GroupInspector::ownership)
                            .toList())),
                    failed);
        } else {
            new RawOffsets(this, group).fetch(offsets -> done.accept(new Response.Offsets(offsets)), failed);
        }
    }

    /** A member owns a partition until it acknowledges the revocation. */
    private static Request.Ownership ownership(GroupMember member) {
        return new Request.Ownership(
                member.getMemberId(),
                Stream.concat(member.getAssignedList().stream(), member.getRevokingList().stream())
                        .flatMap(topic -> topic.getPartitionsList().stream()
                                .map(number -> new TopicPartition(topic.getTopic(), number).toString()))
                        .toList());
    }
}
