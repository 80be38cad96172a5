package dev.balsa.broker.backup;

import dev.balsa.broker.cluster.health.Problem;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.BackupState;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.replication.time.ClusterTime;
import dev.balsa.common.net.Backoff;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.ObjectCorruption;
import dev.balsa.proto.internal.v1.ScrubCursor;
import dev.balsa.proto.internal.v1.ScrubState;
import dev.balsa.proto.internal.v1.ScrubStateOrBuilder;
import dev.balsa.proto.v1.ScrubStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Scrubs the object store, on the active controller. A <em>check</em> looks for missing objects, repairs them, and
 * commits what it cannot repair. A <em>read</em> downloads everything, slowly, and leaves what it finds to the next
 * check. Control thread only, unless noted.
 */
public final class StoreScrubber {
    private static final Logger LOG = LoggerFactory.getLogger(StoreScrubber.class);
    private static final long MIN_CHECK_INTERVAL_MS = 60_000;
    private static final long MIN_RECHECK_INTERVAL_MS = 5_000;
    private static final long MIN_RETRY_MS = 500;

    /** A check of everything takes a two-hundredth of the time, which is about one request per second. */
    private static final int CHECK_PAUSE_FACTOR = 200;

    private static final int RECHECK_PAUSE_FACTOR = 20;
    private static final int FAILURES_BEFORE_REPORT = 5;
    private static final int MAX_CHECKED_SUSPECTS = 10_000;
    private static final long REPAIR_WARNING_MS = Duration.ofDays(1).toMillis();

    /** One kind of pass, with its retries and its progress. */
    private final class Activity {
        private Future<?> pass = CompletableFuture.completedFuture(null);
        private long notBeforeNanos = broker.clock().nanos();
        private int failures;
        private volatile Optional<Failure> error = Optional.empty();
        private volatile boolean isReported;
        private final AtomicLong objects = new AtomicLong();
        private final AtomicLong bytes = new AtomicLong();

        boolean isReady() {
            return pass.isDone() && hasPassed(notBeforeNanos);
        }

        void onChecked(long sizeBytes) {
            objects.incrementAndGet();
            bytes.addAndGet(sizeBytes);
        }

        void start(Futures.Start<Void> operation) {
            pass = broker.thread().adopt(Futures.attempt(operation)).whenComplete((_, thrown) -> {
                objects.set(0);
                bytes.set(0);
                failures = thrown == null ? 0 : failures + 1;
                error = Optional.ofNullable(thrown).map(Futures::failure);
                isReported = failures >= FAILURES_BEFORE_REPORT;
                notBeforeNanos = after(Backoff.exponential(MIN_RETRY_MS, MIN_CHECK_INTERVAL_MS, failures + 1) / 2);
                if (failures == FAILURES_BEFORE_REPORT) {
                    LOG.warn(
                            "The scrub of the object store keeps failing: {}",
                            error.orElseThrow().message());
                }
            });
        }
    }

    private final BackupDependencies broker;
    private final Suspects suspects;

    /** Reads keep reporting a corrupt object that the findings have no room for, so a repeat waits for a recheck. */
    private final Set<String> checkedSuspects = new HashSet<>();

    private volatile Activity checks;
    private volatile Activity reads;
    private int term;
    private long checkDueNanos;
    private long recheckDueNanos;
    private List<BackupManifest> checkedBackups = List.of();
    private long countedVersion = -1;
    private boolean hasTieredTopics;

    /** The last read, which a retry continues unless an operator has requested another since. */
    private @Nullable StoreRead read;

    private long readRequest;

    public StoreScrubber(BackupDependencies broker, Suspects suspects) {
        this.broker = broker;
        this.suspects = suspects;
        this.checks = new Activity();
        this.reads = new Activity();
    }

    /** Returns why the recent passes have failed. Thread-safe. */
    Optional<Problem> problem() {
        return Stream.of(checks, reads)
                .filter(activity -> activity.isReported)
                .flatMap(activity -> activity.error.stream())
                .findFirst()
                .map(error -> BackupHealth.warning(
                        BackupHealth.SCRUB_FAILED,
                        "the objects of tiered topics and backups are not being checked: " + error.message()));
    }

    /** Thread-safe. */
    ScrubStatus status(BackupState state) {
        Activity running = state.scrub().hasCursor() ? reads : checks;
        var findings = new ScrubFindings(state);
        return ScrubStatus.newBuilder()
                .setCompleted(state.scrub().getCompleted())
                .setReadTimeMs(state.scrub().getReadAtMs())
                .setRepairedObjects(state.scrub().getRepaired())
                .setCheckedObjects(running.objects.get())
                .setCheckedBytes(running.bytes.get())
                .setError(running.error.map(Failure::message).orElse(""))
                .addAllCorruption(findings.lostRecords())
                .addAllCorruption(Stream.of(findings.corruptBackups(), findings.unrepaired())
                        .flatMap(Optional::stream)
                        .toList())
                .build();
    }

    /** Starts the passes that are due. */
    public void tick() {
        suspects.tick();
        MetadataImage image = broker.metadata().image();
        if (broker.controller().leadingTerm() != term) {
            term = broker.controller().leadingTerm();
            checks = new Activity();
            reads = new Activity();
            read = null;
            checkDueNanos = broker.clock().nanos();
            recheckDueNanos = checkDueNanos;
        }
        if (term == 0 || broker.objects().url().isEmpty()) {
            return;
        }
        if (countedVersion != image.version()) {
            countedVersion = image.version();
            hasTieredTopics = image.hasTieredTopics();
        }
        ScrubState scrub = image.backups().scrub();
        boolean hasObjects = hasTieredTopics || !image.backups().backups().isEmpty();
        if (hasObjects || !scrub.equals(ScrubState.getDefaultInstance())) {
            if (reads.isReady() && isReadDue(scrub)) {
                reads.start(() -> read(scrub));
            }
            if (checks.isReady()) {
                checkIfDue(image.backups());
            }
        }
    }

    private boolean isReadDue(ScrubState scrub) {
        ClusterTime now = broker.clusterClock().now();
        return scrub.hasCursor()
                || scrub.getReadRequested()
                || (scrub.getOverflow().getNeedsReading() && scrub.getFindingsCount() < ScrubChanges.MAX_FINDINGS)
                || now.estimateMs() - scrub.getReadAtMs() >= intervalMs()
                || scrub.getReadAtMs() > now.plausibleUntilMs();
    }

    private CompletableFuture<Void> read(ScrubState scrub) {
        long request = scrub.getRequested();
        int startTerm = term;
        // A quick request leaves the cursor, and any other resets it.
        Predicate<ScrubStateOrBuilder> isCurrent = now -> now.getRequested() == request || !now.getReadRequested();
        Function<UnaryOperator<ScrubState.Builder>, CompletableFuture<Void>> commit =
                change -> change(now -> isCurrent.test(now) ? change.apply(now) : now);
        ScrubCursor first = StoreRead.position(StoreWalk.TOPICS, "", "");
        StoreRead failed = read;
        ScrubCursor start = !scrub.hasCursor()
                ? first
                : failed != null && readRequest == request ? failed.cursor() : scrub.getCursor();
        var scope = new StoreCheck.Scope(
                _ -> true,
                _ -> true,
                () -> term == startTerm
                        && isCurrent.test(broker.metadata().image().backups().scrub()),
                reads::onChecked);
        var pass = new StoreRead(broker, suspects, scope, start, cursor -> commit.apply(now -> now.setCursor(cursor)));
        read = pass;
        readRequest = request;
        CompletableFuture<Void> begun = scrub.hasCursor()
                ? CompletableFuture.completedFuture(null)
                : commit.apply(now -> now.setCursor(first).setOverflowPredatesRead(true));
        return begun.thenCompose(_ -> pass.run())
                .thenCompose(_ -> commit.apply(now -> {
                    if (now.getOverflowPredatesRead() && now.hasOverflow()) {
                        // All that is left to know about it shows without downloads.
                        now.getOverflowBuilder().clearNeedsReading();
                    }
                    return now.clearCursor()
                            .clearReadRequested()
                            .setReadAtMs(broker.clusterClock().now().estimateMs());
                }));
    }

    private void checkIfDue(BackupState state) {
        ScrubState scrub = state.scrub();
        boolean isRequested = scrub.getRequested() > scrub.getCompleted() && !scrub.getReadRequested();
        boolean hasFindings = scrub.getFindingsCount() > 0 || scrub.hasOverflow();
        if (!hasFindings || checkedSuspects.size() > MAX_CHECKED_SUSPECTS) {
            checkedSuspects.clear();
        }
        boolean isRecheckDue =
                hasFindings && (hasPassed(recheckDueNanos) || !state.backups().equals(checkedBackups));
        boolean isComplete = isRequested || hasPassed(checkDueNanos) || (isRecheckDue && scrub.hasOverflow());
        if (isComplete || isRecheckDue || !checkedSuspects.containsAll(scrub.getSuspectsList())) {
            checkedBackups = state.backups();
            checks.start(() -> check(scrub, isComplete, isRequested));
        }
    }

    private CompletableFuture<Void> check(ScrubState before, boolean isComplete, boolean isRequested) {
        int startTerm = term;
        long startNanos = broker.clock().nanos();
        Set<String> keys = ScrubChanges.keys(before);
        Set<String> partitions = keys.stream().map(ObjectKeys::partitionOf).collect(Collectors.toSet());
        var check = new StoreCheck(
                broker,
                new StoreCheck.Scope(
                        name -> isComplete || partitions.contains(name),
                        keys::contains,
                        () -> term == startTerm,
                        checks::onChecked));
        return check.all()
                .thenCompose(_ -> broker.store(ObjectStorage.Pool.SCRUB, StoreScrubber::defaultRetentionMs))
                .thenCompose(retentionMs -> change(scrub -> {
                    scrub.setDefaultRetentionMs(retentionMs);
                    boolean ends = isRequested && check.unlisted().isEmpty();
                    long repairAgeMs = broker.clusterClock().now().estimateMs() - scrub.getRepairedAtMs();
                    boolean isAcknowledged =
                            ends && check.findings().isEmpty() && scrub.getRepairedAtMs() < scrub.getRequestedAtMs();
                    if (Math.abs(repairAgeMs) >= REPAIR_WARNING_MS || isAcknowledged) {
                        scrub.clearRepaired().clearRepairedProblem().clearRepairedAtMs();
                    }
                    return ScrubChanges.conclude(
                            ends ? scrub.setCompleted(before.getRequested()) : scrub, before, check, isComplete);
                }))
                .thenCompose(_ -> {
                    logNewFindings(check, before);
                    if (!check.unlisted().isEmpty()) {
                        return Futures.failed(
                                check.unlisted().values().iterator().next());
                    }
                    checkedSuspects.addAll(before.getSuspectsList());
                    long tookMs = broker.millisSince(startNanos);
                    recheckDueNanos = after(Math.max(MIN_RECHECK_INTERVAL_MS, RECHECK_PAUSE_FACTOR * tookMs));
                    if (isComplete) {
                        checkDueNanos = after(Math.max(MIN_CHECK_INTERVAL_MS, CHECK_PAUSE_FACTOR * tookMs));
                    }
                    return CompletableFuture.completedFuture(null);
                });
    }

    /** Lets health notice a default retention that was raised after the last backup. Blocks. */
    private static long defaultRetentionMs(ObjectStore store) throws IOException {
        try {
            return store.defaultRetention().toMillis();
        } catch (ObjectStoreException e) {
            if (e.kind() != ObjectStoreException.Kind.MISCONFIGURED) {
                throw e;
            }
            return 0;
        }
    }

    private static void logNewFindings(StoreCheck check, ScrubState before) {
        Set<String> known =
                before.getFindingsList().stream().map(ObjectCorruption::getKey).collect(Collectors.toSet());
        check.findings().stream()
                .filter(finding -> !before.hasOverflow() && !known.contains(finding.getKey()))
                .forEach(finding -> LOG.error("The scrub could not repair an object: {}", finding.getProblem()));
    }

    /** Commits nothing unless the state changes. */
    private CompletableFuture<Void> change(UnaryOperator<ScrubState.Builder> change) {
        BackupState state = broker.metadata().image().backups();
        return state.withScrub(change).revision() == state.revision()
                ? CompletableFuture.completedFuture(null)
                : broker.submit(new ControllerCommand.ChangeBackups(
                        image -> image.backups().withScrub(change)));
    }

    /** Nothing waits for longer than the scrub's interval. */
    private long after(long delayMs) {
        return broker.clock().nanos() + TimeUnit.MILLISECONDS.toNanos(Math.min(delayMs, intervalMs()));
    }

    private boolean hasPassed(long nanos) {
        return broker.clock().nanos() - nanos >= 0;
    }

    private long intervalMs() {
        return broker.config().get(BackupKeys.SCRUB_INTERVAL_MS);
    }
}
