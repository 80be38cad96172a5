package dev.balsa.system.group;

import static org.awaitility.Awaitility.await;

import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.client.BalsaException;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.GroupDescription;
import dev.balsa.system.group.GroupHistory.Action;
import dev.balsa.system.group.GroupHistory.Kind;
import dev.balsa.system.group.MemberHistory.Span;
import dev.balsa.system.support.KeyedLoad;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Drives a group of member processes under load. Each action waits until consumption resumes. */
final class GroupRun implements AutoCloseable {
    static final String TOPIC = "shared";
    static final int PARTITIONS = 6;
    private static final String GROUP = "readers";
    private static final int SESSION_MS = 6_000;
    private static final long SESSION_NANOS = TimeUnit.MILLISECONDS.toNanos(SESSION_MS);
    private static final int KEYS = 24;
    private static final int RECORDS_PER_SECOND = 5_000;
    private static final int MIN_PROGRESS_RECORDS = 100;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    /** Time for a restarted broker to join elections and catch up. */
    private static final long RECOVERY_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** Time for a new member's JIT compilation. */
    private static final long MEMBER_WARMUP_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Time for JIT compilation, which takes half of a new broker's CPU time. */
    private static final long BROKER_WARMUP_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final ProcessCluster cluster;
    private final Path directory;
    private final SplittableRandom random;
    private final boolean isMeasured;
    private final BalsaAdmin admin;
    private final KeyedLoad load;
    private final CommittedSampler sampler;
    private final List<MemberProcess> all = new ArrayList<>();
    private final List<MemberProcess> running = new ArrayList<>();
    private final List<Action> actions = new ArrayList<>();
    private final List<Span> brokerKills = new ArrayList<>();
    /** A started process that is ready to join. */
    private @Nullable MemberProcess spare;

    /**
     * Creates a run without members.
     *
     * @param cluster a running cluster
     * @param isMeasured whether to wait out each action's effects, including JIT warm-up, before the next
     */
    GroupRun(ProcessCluster cluster, Path directory, SplittableRandom random, boolean isMeasured) {
        this.cluster = cluster;
        this.directory = directory;
        this.random = random;
        this.isMeasured = isMeasured;
        this.admin = new BalsaAdmin(Map.of("bootstrap.servers", cluster.bootstrap()));
        this.load = new KeyedLoad(cluster.bootstrap(), TOPIC, PARTITIONS, KEYS, RECORDS_PER_SECOND);
        this.sampler = new CommittedSampler(cluster.bootstrap(), GROUP, TOPIC, PARTITIONS);
    }

    /** Starts the producer, this many dynamic members and one static member. */
    void begin(int dynamic) throws IOException {
        for (int i = 0; i < dynamic; i++) {
            start("");
        }
        start("box");
        load.start();
        awaitProgress();
        pauseIfMeasured(BROKER_WARMUP_NANOS);
        prepareSpare();
    }

    int dynamicMembers() {
        return (int) running.stream().filter(member -> !member.isStatic()).count();
    }

    /** Records a control period without an action. */
    void doNothing() throws IOException {
        settle(recordAction(Kind.NOTHING, ""));
    }

    void join() throws IOException {
        MemberProcess ready = prepareSpare();
        Action joining = recordAction(Kind.JOIN, ready.name());
        start("");
        settle(joining);
    }

    void closeOne() throws IOException, InterruptedException {
        MemberProcess member = pick(one -> !one.isStatic());
        running.remove(member);
        Action closing = recordAction(Kind.CLOSE, member.name());
        member.leave();
        settle(closing);
    }

    void killOne() throws IOException {
        MemberProcess member = pick(one -> !one.isStatic());
        running.remove(member);
        Action killing = recordAction(Kind.KILL, member.name());
        member.kill();
        settle(killing);
    }

    /** Kills the static member and starts it again. */
    void restartStaticMember() throws IOException {
        MemberProcess member = pick(MemberProcess::isStatic);
        running.remove(member);
        Action returning = recordAction(Kind.RETURN, member.name());
        member.kill();
        start(member.instanceId());
        settle(returning);
    }

    /** Pauses a member beyond its session timeout, then resumes it. */
    void pauseOne() throws IOException {
        MemberProcess member = pick(one -> !one.isStatic());
        running.remove(member);
        Action pausing = recordAction(Kind.PAUSE, member.name());
        member.pause();
        settle(pausing);
        running.add(member);
        Action resuming = recordAction(Kind.RESUME, member.name());
        member.resume();
        settle(resuming);
    }

    /** Pauses the static member beyond its session timeout and replaces it. The original then resumes and exits. */
    void replacePaused() throws IOException, InterruptedException {
        MemberProcess member = pick(MemberProcess::isStatic);
        running.remove(member);
        Action replacing = recordAction(Kind.REPLACE, member.name());
        member.pause();
        start(member.instanceId());
        settle(replacing);
        pause(replacing.atNanos() + SESSION_NANOS + RECOVERY_NANOS - System.nanoTime());
        Action resuming = recordAction(Kind.RESUME, member.name());
        member.resume();
        member.awaitExit();
        settle(resuming);
    }

    /** Kills the broker that coordinates the group, and starts it again. */
    void killCoordinator() throws IOException {
        int broker = admin.groups().describe(GROUP, false).coordinator();
        recordAction(Kind.COORDINATOR_KILL, "");
        long killedNanos = System.nanoTime();
        cluster.kill(broker);
        awaitProgress();
        cluster.up();
        awaitProgress();
        pauseIfMeasured(BROKER_WARMUP_NANOS);
        brokerKills.add(new Span(killedNanos, System.nanoTime() + RECOVERY_NANOS));
        pause(RECOVERY_NANOS);
    }

    /** Waits until consumption resumes and the action's effects have passed. */
    private void settle(Action action) throws IOException {
        awaitProgress();
        pauseIfMeasured(action.atNanos() + GroupMetrics.effectNanos(action.kind(), SESSION_NANOS) - System.nanoTime());
        prepareSpare();
        pauseIfMeasured(MEMBER_WARMUP_NANOS);
    }

    private void pauseIfMeasured(long nanos) {
        if (isMeasured) {
            pause(nanos);
        }
    }

    private static void pause(long nanos) {
        long untilNanos = System.nanoTime() + nanos;
        await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(100)).until(() -> System.nanoTime() - untilNanos > 0);
    }

    private MemberProcess prepareSpare() throws IOException {
        MemberProcess next = spare;
        if (next == null) {
            next = MemberProcess.start(
                    "member-" + (all.size() + 1), directory, cluster.bootstrap(), GROUP, TOPIC, SESSION_MS);
            spare = next;
        }
        return next;
    }

    private void start(String instanceId) throws IOException {
        MemberProcess member = prepareSpare();
        spare = null;
        all.add(member);
        running.add(member);
        member.join(instanceId);
    }

    private MemberProcess pick(Predicate<MemberProcess> wanted) {
        List<MemberProcess> candidates = running.stream().filter(wanted).toList();
        return candidates.get(random.nextInt(candidates.size()));
    }

    private Action recordAction(Kind kind, String member) {
        Action action = new Action(kind, member, System.nanoTime());
        actions.add(action);
        return action;
    }

    /** Waits until the group is stable with all running members and every committed offset advances. */
    private void awaitProgress() {
        await("group of " + running.size())
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(50))
                .until(this::isSettled);
        long[] before = sampler.newest().offsets();
        await("progress on all partitions").atMost(TIMEOUT).until(() -> {
            long[] now = sampler.newest().offsets();
            for (int partition = 0; partition < PARTITIONS; partition++) {
                if (now[partition] < before[partition] + MIN_PROGRESS_RECORDS) {
                    return false;
                }
            }
            return true;
        });
    }

    private boolean isSettled() {
        if (!load.failures().isEmpty()) {
            throw new AssertionError("the producer failed", load.failures().getFirst());
        }
        for (MemberProcess member : running) {
            if (!member.isRunning()) {
                throw new AssertionError(member.name() + " exited unexpectedly");
            }
        }
        try {
            GroupDescription group = admin.groups().describe(GROUP, false);
            return group.state().equals("STABLE") && group.members().size() == running.size();
        } catch (BalsaException e) {
            // No coordinator is available yet.
            return false;
        }
    }

    /** Stops the producer, waits until all records are consumed, closes the members and returns the history. */
    GroupHistory finish() throws IOException, InterruptedException {
        load.finish();
        long[] ends = new long[PARTITIONS];
        admin.groups()
                .lag(GROUP, List.of(TOPIC))
                .partitions()
                .forEach(partition -> ends[partition.partition().partition()] = partition.highWatermark());
        await("everything is read").atMost(TIMEOUT).until(() -> {
            long[] now = sampler.newest().offsets();
            for (int partition = 0; partition < PARTITIONS; partition++) {
                if (now[partition] < ends[partition]) {
                    return false;
                }
            }
            return true;
        });
        for (MemberProcess member : running) {
            member.leave();
        }
        List<MemberHistory> histories = new ArrayList<>();
        for (MemberProcess member : all) {
            histories.add(member.history());
        }
        return new GroupHistory(
                histories, sampler.samples(), actions, brokerKills, producerStalls(), ends, SESSION_NANOS);
    }

    private List<List<Span>> producerStalls() {
        return IntStream.range(0, PARTITIONS)
                .mapToObj(partition -> load.gaps(partition).stream()
                        .map(gap -> new Span(gap[0], gap[1]))
                        .toList())
                .toList();
    }

    KeyedLoad load() {
        return load;
    }

    @Override
    public void close() {
        MemberProcess unused = spare;
        if (unused != null) {
            unused.close();
        }
        all.forEach(MemberProcess::close);
        load.close();
        sampler.close();
        admin.close();
    }
}
