package dev.balsa.client.producer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.InterruptedClientException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.consumer.ConsumerGroupMetadata;
import dev.balsa.client.consumer.OffsetAndMetadata;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.PartitionMessages;
import dev.balsa.client.producer.TransactionState.Operation;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.OffsetCommit;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The blocking transaction methods, as application threads call them. Thread-safe. */
final class TransactionCalls {
    private final TransactionState state;
    private final long maxBlockMs;
    private final Runnable wakeSender;
    private final Supplier<@Nullable BrokerFailure> lastFailure;

    /** @param lastFailure explains a timeout */
    TransactionCalls(
            TransactionState state,
            long maxBlockMs,
            Runnable wakeSender,
            Supplier<@Nullable BrokerFailure> lastFailure) {
        this.state = state;
        this.maxBlockMs = maxBlockMs;
        this.wakeSender = wakeSender;
        this.lastFailure = lastFailure;
    }

    TransactionState state() {
        return state;
    }

    void run(Operation operation) {
        TransactionState.Call call = state.start(operation);
        BalsaException failure = await(operation.method(), call.result());
        state.acknowledge(call);
        if (failure != null) {
            throw failure;
        }
    }

    void sendOffsets(Map<TopicPartition, OffsetAndMetadata> offsets, @Nullable ConsumerGroupMetadata group) {
        if (group == null) {
            throw new IllegalArgumentException("the group metadata is null; pass consumer.groupMetadata()");
        }
        CommitOffsetsRequest.Builder request = CommitOffsetsRequest.newBuilder().setGroup(group.groupId());
        if (!group.memberId().isEmpty()) {
            request.setMemberId(group.memberId())
                    .setMemberEpoch(group.memberEpoch())
                    .setInstanceId(group.groupInstanceId().orElse(""));
        }
        offsets.forEach((partition, offset) -> {
            OffsetCommit.Builder commit = OffsetCommit.newBuilder()
                    .setTarget(PartitionMessages.toProto(partition))
                    .setOffset(offset.offset())
                    .setMetadata(offset.metadata());
            offset.leaderEpoch().ifPresent(commit::setLeaderEpoch);
            request.addOffsets(commit);
        });
        BalsaException failure = await("sendOffsetsToTransaction", state.addOffsets(request.build()));
        if (failure != null) {
            throw failure;
        }
    }

    /** Returns the error of the operation, or null if it succeeded. Throws if it is still running. */
    private @Nullable BalsaException await(String method, CompletableFuture<Void> result) {
        wakeSender.run();
        try {
            result.get(maxBlockMs, TimeUnit.MILLISECONDS);
            return null;
        } catch (ExecutionException e) {
            if (e.getCause() instanceof BalsaException failure) {
                return failure;
            }
            throw new IllegalStateException(method + "() failed unexpectedly", e);
        } catch (TimeoutException e) {
            BrokerFailure last = lastFailure.get();
            throw new ClientTimeoutException(
                    method + "() did not complete within max.block.ms = " + maxBlockMs
                            + " and may still succeed; call it again"
                            + (last == null ? "" : "; last failure: " + last.reasonName() + ", " + last.message()),
                    false);
        } catch (InterruptedException e) {
            throw new InterruptedClientException(
                    "interrupted in " + method + "(), which may still succeed; call it again", e);
        }
    }
}
