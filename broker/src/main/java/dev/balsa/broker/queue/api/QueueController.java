package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.routing.ControllerPeers;
import dev.balsa.broker.controller.CommandResult;
import dev.balsa.broker.controller.Controller;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.metadata.Ids;
import dev.balsa.broker.peer.PeerHandlers;
import dev.balsa.proto.internal.v1.AddQueueRequest;
import dev.balsa.proto.internal.v1.AddQueueResponse;
import dev.balsa.proto.internal.v1.QueueAdminPeerServiceGrpc;
import dev.balsa.proto.internal.v1.RemoveQueuesRequest;
import dev.balsa.proto.internal.v1.RemoveQueuesResponse;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Sends the requests about queues to the active controller, and serves them while this broker is that controller. Each
 * can be repeated. Thread-safe and non-blocking.
 */
public record QueueController(ControllerPeers active, Controller local, MonotonicClock clock) {
    /** Serves the requests of all brokers, including this one. */
    public void serve(PeerHandlers handlers) {
        handlers.add(QueueAdminPeerServiceGrpc.getAddQueueMethod(), (call, request) -> {
            var create = new ControllerCommand.CreateQueue(
                    request.getGroup(), Ids.uuid(request.getTopicId()), request.getStartOffsetsList());
            return local.submit(
                            new ControllerCommand.Owned(request.getOwner(), create),
                            clock.nanos() + call.timeoutNanos())
                    .thenApply(reply -> AddQueueResponse.newBuilder()
                            .setCreated(reply.result() instanceof CommandResult.QueuesChanged(int count) && count > 0)
                            .build());
        });
        handlers.add(QueueAdminPeerServiceGrpc.getRemoveQueuesMethod(), (call, request) -> {
            var delete = new ControllerCommand.DeleteQueues(request.getQueueIdsList());
            return local.submit(
                            new ControllerCommand.Owned(request.getOwner(), delete),
                            clock.nanos() + call.timeoutNanos())
                    .thenApply(_ -> RemoveQueuesResponse.getDefaultInstance());
        });
    }

    /** Completes with false if the queue existed. */
    CompletableFuture<Boolean> createQueue(String owner, String group, UUID topicId, List<Long> startOffsets) {
        AddQueueRequest request = AddQueueRequest.newBuilder()
                .setOwner(owner)
                .setGroup(group)
                .setTopicId(Ids.toMessage(topicId))
                .addAllStartOffsets(startOffsets)
                .build();
        return active.call(QueueAdminPeerServiceGrpc.getAddQueueMethod(), request)
                .thenApply(AddQueueResponse::getCreated);
    }

    CompletableFuture<?> deleteQueues(String owner, List<Long> queueIds) {
        var request = RemoveQueuesRequest.newBuilder()
                .setOwner(owner)
                .addAllQueueIds(queueIds)
                .build();
        return active.call(QueueAdminPeerServiceGrpc.getRemoveQueuesMethod(), request);
    }
}
