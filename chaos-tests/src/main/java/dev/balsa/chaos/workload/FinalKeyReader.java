package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.FetchConsistency;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.TransferLeadershipRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The final read of a compacted topic. It makes each replica the leader in turn and checks every key, until the replica
 * holds one record per key and no tombstone before the last offset. So it also shows that both time limits hold on an
 * idle partition.
 */
public final class FinalKeyReader extends KeyReader {
    private static final long BACKOFF_MS = 500;

    private final Set<Integer> compactedBrokers = new TreeSet<>();
    private final boolean awaitsCompaction;
    private boolean isDone;
    private long readStartMs;
    private @Nullable List<KeyLedger.Read> previous;

    FinalKeyReader(ClientProcess process, CompactionLoad.Topic topic, boolean awaitsCompaction) {
        super(process, topic, FetchConsistency.FETCH_CONSISTENCY_LEADER);
        this.awaitsCompaction = awaitsCompaction;
    }

    public boolean isDone() {
        return isDone;
    }

    @Override
    public void act() {
        if (isDone) {
            backOff();
            return;
        }
        call(
                MetadataServiceGrpc.getGetMetadataMethod(),
                GetMetadataRequest.newBuilder().addTopics(context.topic()).build(),
                this::checkNextReplica,
                failure -> backOff());
    }

    private void checkNextReplica(GetMetadataResponse metadata) {
        if (metadata.getTopicsCount() == 0
                || metadata.getTopics(0).getPartitions(0).getTargetReplicasCount() > 0) {
            backOff();
            return;
        }
        Optional<Integer> next = metadata.getTopics(0).getPartitions(0).getReplicasList().stream()
                .filter(broker -> !compactedBrokers.contains(broker))
                .findFirst();
        if (next.isEmpty()) {
            isDone = true;
            endIteration();
            return;
        }
        call(
                PartitionServiceGrpc.getTransferLeadershipMethod(),
                TransferLeadershipRequest.newBuilder()
                        .setTarget(RawProduce.wire(topic.partition()))
                        .setToBroker(next.get())
                        .build(),
                response -> {
                    readStartMs = process.nowMs();
                    read(next.get(), response.getLeaderEpoch(), 0, new ArrayList<>());
                },
                failure -> backOff());
    }

    private void read(int broker, int epoch, long offset, List<KeyLedger.Read> all) {
        fetch(
                offset,
                (data, records) -> {
                    all.addAll(records);
                    if (data.getLeaderEpoch() != epoch || data.getLastStableOffset() < data.getHighWatermark()) {
                        backOff();
                    } else if (data.getNextOffset() < data.getHighWatermark()) {
                        read(broker, epoch, data.getNextOffset(), all);
                    } else {
                        check(broker, all, data.getHighWatermark());
                    }
                },
                failure -> {
                    if (failure.is(ErrorReason.OFFSET_OUT_OF_RANGE)) {
                        report(broker, List.of("the log start offset has advanced: " + failure.message()));
                    }
                    backOff();
                });
    }

    private void check(int broker, List<KeyLedger.Read> all, long endOffset) {
        List<String> wrong = new ArrayList<>(topic.ledger().wrongKeys(all));
        topic.ledger().missingLastRecord(all, endOffset).ifPresent(wrong::add);
        // A read that outlasts a tombstone may see a value and miss its deletion, but not twice in the same way.
        boolean isSlow = !awaitsCompaction || process.nowMs() - readStartMs > topic.tombstoneLifetimeMs();
        boolean isRepeated = context.coverage()
                .allows(Allowance.SLOW_COMPACTED_READ, !wrong.isEmpty() && isSlow && !all.equals(previous));
        previous = all;
        long keptKeys = all.stream()
                .filter(record -> record.value() != KeyLedger.TOMBSTONE || record.offset() == endOffset - 1)
                .map(KeyLedger.Read::key)
                .distinct()
                .count();
        if (wrong.isEmpty() ? !awaitsCompaction || keptKeys == all.size() : !isRepeated) {
            report(broker, wrong);
            endIteration();
        } else {
            backOff();
        }
    }

    private void report(int broker, List<String> wrong) {
        context.history().event(new HistoryEvent.KeysChecked(topic.partition().toString(), broker, wrong));
        compactedBrokers.add(broker);
        previous = null;
    }

    private void backOff() {
        process.schedule(BACKOFF_MS, this::endIteration);
    }
}
