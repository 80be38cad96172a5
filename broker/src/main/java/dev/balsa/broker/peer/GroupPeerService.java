package dev.balsa.broker.peer;

import dev.balsa.broker.api.group.GroupTypes;
import dev.balsa.broker.coordinator.group.decide.GroupType;
import dev.balsa.broker.grpc.protocol.UnaryCalls;
import dev.balsa.proto.internal.v1.FindGroupTypeRequest;
import dev.balsa.proto.internal.v1.FindGroupTypeResponse;
import dev.balsa.proto.internal.v1.GroupPeerServiceGrpc;
import io.grpc.stub.StreamObserver;

/** Serves other brokers' queries about the groups that this broker coordinates. */
public final class GroupPeerService extends GroupPeerServiceGrpc.GroupPeerServiceImplBase {
    private final GroupTypes types;

    public GroupPeerService(GroupTypes types) {
        this.types = types;
    }

    @Override
    public void findGroupType(FindGroupTypeRequest request, StreamObserver<FindGroupTypeResponse> observer) {
        UnaryCalls.respond(
                observer,
                types.findLocal(request.getGroup(), UnaryCalls.timeoutNanos())
                        .thenApply(type -> FindGroupTypeResponse.newBuilder()
                                .setIsConsumerGroup(type == GroupType.CONSUMER)
                                .setHasShareMembers(type == GroupType.SHARE)
                                .build()));
    }
}
