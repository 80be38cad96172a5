package dev.balsa.mirror;

import dev.balsa.proto.v1.AckLevel;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.Reason;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Buffers batches, confirms the identity of their source, and appends them conditionally. A request carries many
 * batches, and a partition is in one request at a time. Nothing is resent: after an error, the partition is read again.
 */
final class BatchWriter {
    private static final int MAX_REQUESTS_PER_BROKER = 2;
    private static final int MAX_REQUEST_BYTES = 1 << 20;

    /** Charged for each batch, which also keeps a request below the brokers' limit of 4,096 writes. */
    private static final int OVERHEAD_BYTES = 512;

    private record Pending(PartitionState partition, int generation, BatchEncoder.Batch batch) {
        boolean isCurrent() {
            return partition.isCurrent(generation);
        }

        int cost() {
            return OVERHEAD_BYTES + batch.sizeBytes();
        }
    }

    private final MirrorContext context;
    private final Set<PartitionState> inFlight = new HashSet<>();
    private final Map<String, Integer> requestsByBroker = new HashMap<>();
    private List<Pending> unconfirmed = new ArrayList<>();
    private List<Pending> confirmed = new ArrayList<>();
    private CompletableFuture<Boolean> space = new CompletableFuture<>();
    private CompletableFuture<Boolean> filled = new CompletableFuture<>();
    private boolean isConfirming;
    private long unconfirmedBytes;
    private long bufferedBytes;
    private long writtenBytes;
    private long writtenRecords;

    BatchWriter(MirrorContext context) {
        this.context = context;
    }

    long writtenBytes() {
        return writtenBytes;
    }

    long writtenRecords() {
        return writtenRecords;
    }

    /** Adds a batch, and then waits until the buffer has room. Only one task may call it. */
    void write(PartitionState partition, BatchEncoder.Batch batch) {
        var pending = new Pending(partition, partition.generation(), batch);
        int capacity = context.settings().tuning().bufferBytes();
        unconfirmed.add(pending);
        bufferedBytes += pending.cost();
        unconfirmedBytes += pending.cost();
        if (unconfirmedBytes >= capacity / 4) {
            filled.complete(true);
        }
        if (!isConfirming) {
            isConfirming = true;
            context.tasks().start(this::confirm);
        }
        while (bufferedBytes >= capacity) {
            space = new CompletableFuture<>();
            context.tasks().await(space);
        }
    }

    private void confirm() {
        while (!unconfirmed.isEmpty()) {
            List<Pending> round = unconfirmed;
            unconfirmed = new ArrayList<>();
            unconfirmedBytes = 0;
            filled = new CompletableFuture<>();
            var errors = context.confirmIdentity(
                    round.stream().map(Pending::partition).distinct().toList());
            for (Pending pending : round) {
                MirrorException error = errors.get(pending.partition());
                if (error != null) {
                    fail(pending, error);
                }
            }
            confirmed.addAll(round);
            dispatch();
            // Bounds the metadata requests that a trickle of records costs the source.
            context.tasks().await(filled, context.intervalMs() / 40);
        }
        isConfirming = false;
    }

    private void dispatch() {
        for (boolean hasSent = true; hasSent; ) {
            Map<String, List<Pending>> requests = takeRequests();
            requests.forEach((broker, request) -> {
                request.forEach(pending -> inFlight.add(pending.partition()));
                requestsByBroker.merge(broker, 1, Integer::sum);
                context.tasks().start(() -> {
                    send(broker, request);
                    request.forEach(pending -> inFlight.remove(pending.partition()));
                    request.forEach(this::release);
                    requestsByBroker.merge(broker, -1, Integer::sum);
                    dispatch();
                });
            });
            hasSent = !requests.isEmpty();
        }
    }

    /** Removes the oldest batches that can be sent, as at most one request per broker. */
    private Map<String, List<Pending>> takeRequests() {
        Map<String, List<Pending>> requests = new TreeMap<>();
        Map<String, Integer> sizes = new HashMap<>();
        Set<PartitionState> blocked = new HashSet<>(inFlight);
        List<Pending> kept = new ArrayList<>();
        for (Pending pending : confirmed) {
            String broker = context.copy().leader(pending.partition());
            int size = sizes.getOrDefault(broker, 0);
            boolean isTooLarge = pending.batch().bytes() == null;
            if (!pending.isCurrent()) {
                release(pending);
            } else if (blocked.contains(pending.partition())
                    || requestsByBroker.getOrDefault(broker, 0) >= MAX_REQUESTS_PER_BROKER
                    || (size > 0 && (isTooLarge || size + pending.cost() > MAX_REQUEST_BYTES))) {
                blocked.add(pending.partition());
                kept.add(pending);
            } else if (isTooLarge) {
                stopAtLargeRecord(pending, "a batch has at most 64 MiB");
                release(pending);
            } else {
                requests.computeIfAbsent(broker, _ -> new ArrayList<>()).add(pending);
                sizes.put(broker, size + pending.cost());
            }
        }
        confirmed = kept;
        return requests;
    }

    private void send(String broker, List<Pending> batches) {
        var request = ProduceRequest.newBuilder()
                .setAcks(AckLevel.ACK_LEVEL_QUORUM)
                .setTimeoutMs((int) context.stallMs() / 3);
        for (Pending pending : batches) {
            request.addWritesBuilder()
                    .setTarget(pending.partition().target())
                    .setTopicId(pending.partition().topic().copyId())
                    .setMirror(true)
                    .setExpectedEndOffset(pending.batch().baseOffset())
                    .setEncodedBatch(Objects.requireNonNull(pending.batch().bytes()));
        }
        try {
            var response = context.copy().callOnce(broker, ProduceServiceGrpc.getProduceMethod(), request.build());
            for (int i = 0; i < batches.size(); i++) {
                if (response.getResults(i).hasError()) {
                    fail(
                            batches.get(i),
                            MirrorException.ofCopy(response.getResults(i).getError()));
                } else {
                    onWritten(batches.get(i));
                }
            }
        } catch (MirrorException e) {
            batches.forEach(pending -> fail(pending, e));
        }
    }

    private void onWritten(Pending pending) {
        BatchEncoder.Batch batch = pending.batch();
        writtenBytes += batch.sizeBytes();
        writtenRecords += batch.records();
        if (pending.isCurrent()) {
            pending.partition().onCopyEnd(batch.nextOffset());
            if (batch.records() < batch.nextOffset() - batch.baseOffset()) {
                pending.partition().horizon().onGap();
            }
        }
    }

    private void fail(Pending pending, MirrorException error) {
        if (!pending.isCurrent()) {
            return;
        }
        if (error.reason() == Reason.REASON_RECORD_TOO_LARGE && pending.batch().records() == 1) {
            stopAtLargeRecord(pending, error.getMessage());
        } else {
            pending.partition().fail(error, context.nowMs());
        }
    }

    private static void stopAtLargeRecord(Pending pending, String cause) {
        pending.partition()
                .stop(
                        "the record at offset " + (pending.batch().nextOffset() - 1) + " is too large (" + cause
                                + "); restart the mirror once the brokers accept it, or with --accept-gap once the source has deleted it");
    }

    private void release(Pending pending) {
        bufferedBytes -= pending.cost();
        space.complete(true);
    }
}
