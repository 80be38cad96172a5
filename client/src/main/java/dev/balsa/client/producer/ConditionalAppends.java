package dev.balsa.client.producer;

import com.google.protobuf.ByteString;
import dev.balsa.client.BalsaException;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.RecordTooLargeException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.BrokerChannels;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.ClientNetwork;
import dev.balsa.client.net.Connection;
import dev.balsa.client.net.Leader;
import dev.balsa.client.net.MetadataCache;
import dev.balsa.client.net.PartitionMessages;
import dev.balsa.client.net.UnaryCalls;
import dev.balsa.client.net.UnaryCalls.Outcome;
import dev.balsa.client.producer.ProducerIdentities.Identity;
import dev.balsa.common.compression.Compressors;
import dev.balsa.common.net.Backoff;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.proto.v1.AckLevel;
import dev.balsa.proto.v1.InitProducerRequest;
import dev.balsa.proto.v1.InitProducerResponse;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.Reason;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs conditional appends on their callers' threads, apart from the batches of {@code send}. Each append has a
 * producer epoch of its own and sequence 0, so a delayed attempt is never mistaken for a later append. Thread-safe.
 */
final class ConditionalAppends {
    private static final int INITIAL_BYTES = 1024;
    private static final long LEADER_CHECK_MS = 100;

    /**
     * @param topicId the id at the first append; the application's offsets mean nothing in a recreated topic
     * @param idle the identities that no append is using, each with its next epoch
     */
    private record Target(String topicId, Queue<Identity> idle) {}

    private final ProducerSettings settings;
    private final Sender sender;
    private final MetadataCache metadata;
    private final UnaryCalls calls;
    private final ClientClock clock;
    private final Backoff backoff;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Map<TopicPartition, Target> targets = new ConcurrentHashMap<>();

    ConditionalAppends(
            ProducerSettings settings,
            Sender sender,
            MetadataCache metadata,
            BrokerChannels channels,
            ClientClock clock,
            RandomGenerator random) {
        this.settings = settings;
        this.sender = sender;
        this.metadata = metadata;
        this.calls = new UnaryCalls(channels, Runnable::run);
        this.clock = clock;
        this.backoff = new Backoff(
                settings.retryBackoff().initialMs(), settings.retryBackoff().maxMs(), random);
    }

    /** Returns the new end offset. The partition must be in the metadata. */
    long append(TopicPartition partition, List<OutgoingRecord> records, long expectedOffset)
            throws InterruptedException {
        Target target = targets.computeIfAbsent(
                partition, key -> new Target(metadata.topicId(key.topic()), new ConcurrentLinkedQueue<>()));
        RecordBatchBuilder batch = encode(records);
        Attempts attempts = new Attempts(partition, target.topicId());
        Identity idle = target.idle().poll();
        Identity identity = idle == null ? attempts.initProducer() : idle;
        try {
            ProducerStamp stamp = new ProducerStamp(identity.producerId(), identity.epoch(), 0, false);
            return attempts.produce(PartitionWrite.newBuilder()
                    .setTarget(PartitionMessages.toProto(partition))
                    .setTopicId(target.topicId())
                    .setExpectedEndOffset(expectedOffset)
                    .setEncodedBatch(ByteString.copyFrom(batch.build(stamp)))
                    .build());
        } finally {
            if (identity.epoch() < Short.MAX_VALUE) {
                target.idle().add(new Identity(identity.producerId(), (short) (identity.epoch() + 1)));
            }
        }
    }

    /** Ends the pauses between attempts. Call it once the sender has stopped. */
    void close() {
        closed.countDown();
    }

    private RecordBatchBuilder encode(List<OutgoingRecord> records) {
        RecordBatchBuilder batch = new RecordBatchBuilder(INITIAL_BYTES);
        int maxBytes = settings.maxRequestBytes();
        for (OutgoingRecord each : records) {
            if (!batch.appendIfFits(
                            each.timestampMs(),
                            each.key(),
                            each.value(),
                            ProducerBatch.headers(each.headers()),
                            maxBytes)
                    || batch.sizeBytes() > maxBytes) {
                throw new RecordTooLargeException(
                        "the records of an append exceed max.request.size = " + maxBytes + "; append fewer", true);
            }
        }
        Compressors.of(settings.compression(), settings.levels()).ifPresent(compressor -> {
            try {
                batch.compress(compressor);
            } catch (IOException e) {
                throw new UncheckedIOException("in-memory compression failed", e);
            }
        });
        return batch;
    }

    /** The calls of one append, which share {@code delivery.timeout.ms}. */
    private final class Attempts {
        private final TopicPartition partition;
        private final String topicId;
        private final long deadlineMs = clock.nowMs() + settings.deliveryTimeoutMs();
        private int failures;
        private boolean mayBeWritten;
        private ClientNetwork.@Nullable Route route;

        Attempts(TopicPartition partition, String topicId) {
            this.partition = partition;
            this.topicId = topicId;
        }

        Identity initProducer() throws InterruptedException {
            InitProducerResponse response =
                    call(ProduceServiceGrpc.getInitProducerMethod(), InitProducerRequest.getDefaultInstance());

            return new Identity(response.getProducerId(), (short) response.getProducerEpoch());
        }

        long produce(PartitionWrite write) throws InterruptedException {
            ProduceRequest request = ProduceRequest.newBuilder()
                    .setClusterId(sender.clusterId())
                    .setNoForward(true)
                    .setAcks(AckLevel.ACK_LEVEL_QUORUM)
                    .setTimeoutMs((int) settings.requestTimeoutMs())
                    .addWrites(write)
                    .build();
            while (true) {
                PartitionWriteResult result =
                        call(ProduceServiceGrpc.getProduceMethod(), request).getResults(0);
                if (result.hasAppended()) {
                    sender.stalls().onProgress(partition, clock.nowMs());
                    return result.getAppended().getLastOffset() + 1;
                }
                BrokerFailure failure = BrokerFailure.of(result.getError());
                if (failure.reason() == Reason.REASON_END_OFFSET_MISMATCH) {
                    sender.stalls().onProgress(partition, clock.nowMs());
                    long endOffset = Long.parseLong(result.getError().getMetadataOrThrow("end_offset"));
                    if (mayBeWritten && endOffset < write.getExpectedEndOffset()) {
                        throw new BalsaException(
                                failure.reasonName(),
                                partition + " ends at offset " + endOffset
                                        + ", and a delayed attempt may succeed once it reaches the expected one",
                                false,
                                false,
                                null);
                    }
                    throw new EndOffsetMismatchException(failure.message(), endOffset);
                }
                mayBeWritten |= !failure.definitelyNotWritten();
                calls.network().onFailure(Objects.requireNonNull(route), failure);
                backOff(failure);
            }
        }

        /** Repeats a call until the leader responds. */
        private <Q, R> R call(MethodDescriptor<Q, R> method, Q request) throws InterruptedException {
            while (true) {
                Leader leader = metadata.leader(partition);
                if (leader == null) {
                    backOff(BrokerFailure.ofClient(Status.Code.UNAVAILABLE, "no leader is known"));
                    continue;
                }
                BlockingQueue<Outcome<R>> response = new ArrayBlockingQueue<>(1);
                long timeoutMs = Math.min(settings.requestTimeoutMs(), deadlineMs - clock.nowMs());
                route = calls.network().route(leader.endpoint());
                Runnable cancel;
                try {
                    cancel = calls.start(route, method, request, timeoutMs, response::add);
                } catch (IllegalStateException e) {
                    throw new BalsaException(
                            "CANCELLED", "the producer was closed during an append", false, !mayBeWritten, e);
                }
                Outcome<R> outcome = await(response, leader, cancel);
                if (outcome instanceof Outcome.Success<R> success) {
                    return success.value();
                }
                // The reason of a failed call does not tell whether its write was started.
                mayBeWritten |= request instanceof ProduceRequest;
                backOff(((Outcome.Failed<R>) outcome).failure());
            }
        }

        /** Looks for a newer leader while the call is overdue, and cancels it if there is one or time is up. */
        private <R> Outcome<R> await(BlockingQueue<Outcome<R>> response, Leader called, Runnable cancel)
                throws InterruptedException {
            Outcome<R> outcome = response.poll(Connection.OVERDUE_MS, TimeUnit.MILLISECONDS);
            if (outcome != null) {
                return outcome;
            }
            sender.awaitTopic(partition.topic());
            try {
                while (outcome == null) {
                    Leader leader = metadata.leader(partition);
                    if (clock.nowMs() >= deadlineMs || (leader != null && leader.epoch() > called.epoch())) {
                        cancel.run();
                    }
                    sender.stalls().onStalled(partition, called.endpoint(), null, clock.nowMs());
                    outcome = response.poll(LEADER_CHECK_MS, TimeUnit.MILLISECONDS);
                }
                return outcome;
            } finally {
                sender.stopAwaitingTopic(partition.topic());
            }
        }

        /** Refreshes the metadata and waits, or throws if no further attempt can help. */
        private void backOff(BrokerFailure failure) throws InterruptedException {
            BrokerFailure fatal = sender.fatalError();
            if (fatal != null || !failure.isRetriable()) {
                throw (fatal == null ? failure : fatal).toException(!mayBeWritten);
            }
            String currentId = metadata.topicId(partition.topic());
            if (!currentId.isEmpty() && !topicId.isEmpty() && !currentId.equals(topicId)) {
                throw new BalsaException(
                        "UNKNOWN_TOPIC",
                        "topic " + partition.topic()
                                + " was deleted and created again; discard its offsets, and use a new producer",
                        false,
                        !mayBeWritten,
                        null);
            }
            sender.stalls().onStalled(partition, route == null ? null : route.leader(), failure, clock.nowMs());
            long delayMs = Math.max(failure.retryAfterMs(), backoff.delayMs(++failures));
            if (clock.nowMs() + delayMs >= deadlineMs) {
                throw new ClientTimeoutException(
                        "the append to " + partition + " did not complete within delivery.timeout.ms = "
                                + settings.deliveryTimeoutMs() + "; last failure: " + failure.reasonName() + ", "
                                + failure.message(),
                        !mayBeWritten);
            }
            sender.awaitTopic(partition.topic());
            try {
                // After a close, the next attempt fails.
                boolean unused = closed.await(delayMs, TimeUnit.MILLISECONDS);
            } finally {
                sender.stopAwaitingTopic(partition.topic());
            }
        }
    }
}
