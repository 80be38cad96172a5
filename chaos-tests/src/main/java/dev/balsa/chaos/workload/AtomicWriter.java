package dev.balsa.chaos.workload;

import com.google.protobuf.ByteString;
import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.Murmur2;
import dev.balsa.proto.v1.CommittedWrite;
import dev.balsa.proto.v1.OffsetCommit;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import dev.balsa.proto.v1.WriteTransactionRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * Runs each transaction as one WriteTransaction call, which must commit at most once despite retries and duplicates.
 */
final class AtomicWriter extends RawClient {
    private static final double MISMATCH_CHANCE = 0.1;
    /** No transaction commits this offset. */
    private static final long IMPOSSIBLE_OFFSET = 1L << 50;

    private final String id;
    private final UnreliableCalls calls = new UnreliableCalls(this);

    AtomicWriter(ClientProcess process, WorkloadContext context, String id) {
        super(process, context);
        this.id = id;
    }

    @Override
    public void act() {
        if (random.chance(0.2)) {
            new RawOffsets(this, id).fetchStable(isStable -> endIteration());
        } else {
            TopicPartition input = random.pick(context.partitions());
            OptionalLong position = context.inputs().next(id, input);
            write(input, position, position.isEmpty() || !random.chance(MISMATCH_CHANCE));
            calls.deliverDelayed();
        }
    }

    /**
     * @param position the offset to commit for the input, if any
     * @param commit false for a request whose expected offset is wrong, which the history records as an abort
     */
    private void write(TopicPartition input, OptionalLong position, boolean commit) {
        long number = context.values().getAndIncrement();
        context.history().event(new HistoryEvent.Began(process.number(), number, id, TransactionLoad.TIMEOUT_MS));
        WriteTransactionRequest.Builder request = WriteTransactionRequest.newBuilder()
                .setTransactionalId(id)
                .setSequence(number)
                .setTimeoutMs(TransactionLoad.TIMEOUT_MS);
        List<PendingOperation> sends = new ArrayList<>();
        List<TopicPartition> outputs = context.somePartitions(random, TransactionLoad.MAX_PARTITIONS);
        for (TopicPartition partition : outputs) {
            long[] values = context.nextValues(random.between(1, 3));
            PartitionWrite.Builder write = RawProduce.write(partition, values);
            request.addWrites(number % 2 == 0 ? byKey(write, partition) : write);
            // Not idempotent, because an attempt that aborts leaves a copy of the records.
            sends.add(invoke(new Request.Send(partition.toString(), AckLevel.ALL, false, values, number)));
        }
        Optional<PendingOperation> offsets = position.stream()
                .boxed()
                .findFirst()
                .map(next -> {
                    OffsetCommit.Builder offset =
                            request.getOffsetsBuilder().setGroup(id).addOffsetsBuilder();
                    offset.setTarget(RawProduce.wire(input)).setOffset(next);
                    if (!commit) {
                        offset.setExpectedOffset(IMPOSSIBLE_OFFSET);
                    }
                    return invoke(new Request.SendOffsets(number, id, Map.of(input.toString(), next)));
                });
        PendingOperation end = invoke(new Request.EndTransaction(number, commit));
        calls.call(
                TransactionServiceGrpc.getWriteTransactionMethod(),
                request.build(),
                response -> {
                    for (int i = 0; i < sends.size(); i++) {
                        sends.get(i).succeeded(sent(response.getWrites(i)));
                        context.inputs()
                                .onAppended(
                                        outputs.get(i), response.getWrites(i).getLastOffset());
                    }
                    offsets.ifPresent(operation -> operation.succeeded(new Response.Done()));
                    end.succeeded(new Response.Done());
                    endIteration();
                },
                failure -> {
                    sends.forEach(send -> send.unknown(failure));
                    offsets.ifPresent(operation -> operation.unknown(failure));
                    if (!commit && failure.is(ErrorReason.OFFSET_MISMATCH)) {
                        end.succeeded(new Response.Done());
                    } else {
                        end.failed(failure);
                    }
                    endIteration();
                });
    }

    /** Replaces the partition by a key for which the broker has to choose it. */
    private PartitionWrite.Builder byKey(PartitionWrite.Builder write, TopicPartition partition) {
        int count = (int) context.partitions().stream()
                .filter(other -> other.topic().equals(partition.topic()))
                .count();
        ByteString key = IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> ByteString.copyFromUtf8(Integer.toString(i)))
                .filter(candidate -> Murmur2.partition(candidate.toByteArray(), count) == partition.partition())
                .findFirst()
                .orElseThrow();
        write.getTargetBuilder().clearPartition();
        write.getRecordsBuilder().getRecordsBuilderList().forEach(record -> record.setKey(key));
        return write;
    }

    private static Response.Sent sent(CommittedWrite write) {
        return new Response.Sent(
                AckLevel.ALL,
                Response.NONE,
                LongStream.rangeClosed(write.getBaseOffset(), write.getLastOffset())
                        .toArray());
    }
}
