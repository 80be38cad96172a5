package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.history.HistoryEvent;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/** What the clients of the backup workload share. Thread-safe. */
public final class BackupLoad {
    /** The iterations that the {@link #racers} take together at each backup. */
    private static final int RACING_ITERATIONS = 60;

    private static final double STRAY_ITERATION_CHANCE = 0.005;

    /**
     * A topic that is restored and compared with its original.
     *
     * @param isCompacted whether it is compacted at any time
     * @param expirableOffset the options of a restored copy may delete the records below it before the original does
     */
    public record Source(WorkloadContext topic, boolean isCompacted, LongSupplier expirableOffset) {}

    /** A topic of a backup that the operator is to restore. */
    record Wanted(String backupId, Source source) {}

    final Coverage coverage;
    final CutLedger ledger;
    /** The backups that an operator has asked to delete. */
    final Set<String> deleted = ConcurrentHashMap.newKeySet();

    final Map<String, KeyLedger> keyLedgers = new ConcurrentHashMap<>();
    final Queue<Wanted> wanted = new ConcurrentLinkedQueue<>();

    private final WorkloadContext main;
    private final List<Source> sources = new CopyOnWriteArrayList<>();
    private final Map<String, Long> beganMs = new ConcurrentHashMap<>();
    private final Map<String, Long> listedMs = new ConcurrentHashMap<>();
    private final Set<String> markedCorrupt = ConcurrentHashMap.newKeySet();
    private final AtomicInteger racingIterations = new AtomicInteger();
    private volatile Predicate<String> hasReturned = _ -> false;

    /** @param nowMs the clock of {@link ClientProcess#nowMs} */
    public BackupLoad(WorkloadContext context, LongSupplier nowMs) {
        this.coverage = context.coverage();
        this.ledger = new CutLedger(context.history(), nowMs, context.rollbacks(), coverage);
        this.main = context.withHistory(ledger);
        add(main, false);
    }

    /** Returns the context that all workloads must use, so that restores are checked against their operations. */
    public WorkloadContext context() {
        return main;
    }

    public void add(Source source) {
        sources.add(source);
    }

    /** Adds a topic that keeps its log start. */
    public void add(WorkloadContext topic, boolean isCompacted) {
        add(new Source(topic, isCompacted, () -> 0));
    }

    /** Adds a topic whose records may expire at any time. */
    public void addExpiring(WorkloadContext topic, boolean isCompacted) {
        add(new Source(topic, isCompacted, () -> Long.MAX_VALUE));
    }

    /** Has the operator restore this source once the backup is complete. */
    public void requestRestore(String backupId, String topic) {
        sources.stream()
                .filter(source -> source.topic().topic().equals(topic))
                .forEach(source -> wanted.add(new Wanted(backupId, source)));
    }

    /** Names the backups that a late write has brought back after their deletion. They may lack their data. */
    public void setReturned(Predicate<String> backupIds) {
        hasReturned = backupIds;
    }

    boolean hasReturned(String backupId) {
        return coverage.allows(Allowance.RETURNED_BACKUP, hasReturned.test(backupId));
    }

    /** Whether an operator has asked to delete the backup. */
    public boolean isDeleted(String backupId) {
        return deleted.contains(backupId);
    }

    public void add(CompactionLoad compaction) {
        for (CompactionLoad.Topic topic : compaction.topics()) {
            addExpiring(topic.context(), true);
            keyLedgers.put(topic.context().topic(), topic.ledger());
        }
    }

    /** The first is the main topic. */
    public List<Source> sources() {
        return List.copyOf(sources);
    }

    /**
     * Returns clients that commit transactions and offsets back to back during a consistent cut, and rarely otherwise.
     */
    public List<Function<ClientProcess, RawClient>> racers() {
        String id = main.group() + "-txn-racer";
        return List.of(
                process -> racing(new RawTransactor(process, main, id, List.of(id))),
                process -> racing(new AtomicWriter(process, main, id + "-atomic")),
                process -> racing(new RawCommitter(process, main)));
    }

    private RawClient racing(RawClient client) {
        return new RawClient(client.process, main) {
            @Override
            public void act() {
                if (racingIterations.getAndUpdate(iterations -> Math.max(0, iterations - 1)) > 0
                        || random.chance(STRAY_ITERATION_CHANCE)) {
                    client.act();
                } else {
                    endIteration();
                }
            }
        };
    }

    /** Reports an object that the cluster's metadata lists as corrupt. Each key counts once. */
    public void onMarkedCorrupt(String key) {
        if (markedCorrupt.add(key)) {
            coverage.count(Coverage.Event.OBJECTS_MARKED_CORRUPT);
        }
    }

    void startRace() {
        racingIterations.set(RACING_ITERATIONS);
    }

    /** Reports a time at which a backup had not begun. Only the first report counts. */
    void onBackupSeen(String backupId, long absentMs) {
        beganMs.putIfAbsent(backupId, absentMs);
    }

    /** Reports a time at which a backup was complete, and returns whether this is the first report. */
    boolean onBackupListed(String backupId, long nowMs) {
        return listedMs.putIfAbsent(backupId, nowMs) == null;
    }

    /** Whether the backup was complete before any rollback. */
    boolean precedesRollbacks(String backupId) {
        return !main.rollbacks().overlaps(Long.MIN_VALUE, listedMs.getOrDefault(backupId, Long.MAX_VALUE));
    }

    /** Whether a backup may hold what a rollback has lost, so that it cannot be compared with the original. */
    public boolean mayBeRolledBack(String backupId) {
        return main.rollbacks().overlaps(beganMs(backupId), listedMs(backupId));
    }

    long listedMs(String backupId) {
        return listedMs.getOrDefault(backupId, Long.MAX_VALUE);
    }

    long beganMs(String backupId) {
        return beganMs.getOrDefault(backupId, Long.MIN_VALUE);
    }

    /** Records how a restore differs from its original. */
    void reportComparison(String backupId, String subject, List<String> wrong) {
        if (!coverage.allows(
                Allowance.ROLLED_BACK_OPERATION, main.rollbacks().isActive() || mayBeRolledBack(backupId))) {
            report(backupId, subject, wrong);
        }
    }

    void report(String backupId, String subject, List<String> wrong) {
        main.history()
                .event(new HistoryEvent.BackupChecked(
                        backupId, subject, wrong.stream().limit(10).toList()));
    }
}
