package dev.balsa.testkit.run;

import dev.balsa.broker.api.intercept.InterceptedRequest;
import dev.balsa.broker.api.intercept.InterceptedRequest.Operation;
import dev.balsa.proto.v1.DescribeGroupResponse;
import dev.balsa.proto.v1.GroupMember;
import dev.balsa.proto.v1.PartitionMetadata;
import dev.balsa.testkit.cluster.Groups;
import dev.balsa.testkit.cluster.Polling;
import dev.balsa.testkit.control.TestKit;
import dev.balsa.testkit.fault.ActiveRule;
import dev.balsa.testkit.fault.Rule;
import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.json.ControlException;
import dev.balsa.testkit.verdict.Activity;
import dev.balsa.testkit.verdict.Evidence;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Collectors;

/** One fault in one run: injects it at a request, and finds out whether the program has met it. */
final class Strike {
    private static final Duration PAUSE = Duration.ofSeconds(4);
    /** Several heartbeat intervals, within which a live member learns that it must join again. */
    private static final Duration REJOIN_TIMEOUT = Duration.ofSeconds(15);
    /** A longer session of a frozen instance is expired early. */
    private static final Duration MAX_FREEZE = Duration.ofSeconds(12);
    /** How long a program gets to fail over or to take over, before the fault ends. */
    private static final Duration TAKEOVER = Duration.ofSeconds(3);
    /** Lets a service begin to process the records that it has just fetched. */
    private static final Duration START_OF_WORK = Duration.ofMillis(200);

    /** Longer than a fetch waits by default. */
    private static final Duration AFTER_KILL = Duration.ofMillis(600);
    /** Longer than the default interval of automatic commits. */
    private static final Duration COMMIT_INTERVAL = Duration.ofSeconds(6);

    private static final Duration START_TIMEOUT = Duration.ofSeconds(60);
    private static final int TARGET_TIMEOUT_MS = 2_000;

    /**
     * @param skip the number of requests to spare first
     * @param name of the run's files
     */
    record Plan(Scenario scenario, Operation operation, int skip, String name) {
        Plan atFirstRequest() {
            return new Plan(scenario, operation, 0, name);
        }

        String at() {
            return Arguments.nameOf(operation) + " " + (skip + 1);
        }
    }

    private final TestKit kit;
    private final Evidence evidence;
    private final Settings.Faults settings;
    private final Plan plan;
    private final ActiveRule rule;
    /** Why the program has not met the fault, or empty. */
    private String miss = "";
    /** The event at which it has met the fault, if that is later than the rule's hit. */
    private int contact = -1;
    /** If it meets the fault by joining its group again, the event after which it must do so. */
    private int awaitedJoin = -1;

    /** Arms the fault. */
    Strike(TestKit kit, Settings.Faults settings, Plan plan) {
        this.kit = kit;
        evidence = kit.evidence();
        this.settings = settings;
        this.plan = plan;
        rule = kit.rules().add(plan.scenario().rule(plan.operation(), plan.skip(), settings.client()));
    }

    boolean hasHit() {
        return kit.rules().hits(rule) > 0;
    }

    /** The client that has met the fault, or else the one whose request was hit. */
    String client() {
        return join().map(Activity.Join::client)
                .or(() -> rule.lastHit().map(Evidence::client))
                .orElse("");
    }

    private Optional<Activity.Join> join() {
        return awaitedJoin < 0 ? Optional.empty() : evidence.activity().joinAfter(awaitedJoin);
    }

    /** Starts a second instance before the load, since its start takes longer than the backlog would last. */
    void prepare(Supervisor supervisor) {
        if (plan.scenario() == Scenario.SECOND_INSTANCE) {
            supervisor.startSecond();
            var _ = supervisor.await(
                    START_TIMEOUT, () -> hasHit() || supervisor.secondExitCode().isPresent());
        }
    }

    /** Returns why the run has shown nothing, unless the program has met the fault and has had work afterwards. */
    Optional<String> whyNotExercised(Supervisor supervisor) {
        OptionalInt exit = supervisor.secondExitCode();
        if (!hasHit() || (exit.isPresent() && plan.scenario() == Scenario.SECOND_INSTANCE)) {
            return Optional.of(
                    exit.isPresent()
                            ? "the second instance has exited with code " + exit.getAsInt()
                                    + "; see the output. It can choose its ports by BALSA_INSTANCE"
                            : "this run had no such request");
        } else if (!miss.isEmpty()) {
            return Optional.of(miss);
        } else if (awaitedJoin >= 0 && join().isEmpty()) {
            return Optional.of("no member has joined its group again");
        }
        int met = join().map(Activity.Join::event).orElse(Math.max(contact, evidence.firstFault()));
        boolean hasWorked = evidence.activity().hasWorkAfter(met);
        return Optional.of("the program had no work afterwards")
                .filter(_ -> !hasWorked && !plan.scenario().mayEndProgram());
    }

    /** Carries out the fault once the rule has hit, and returns when it may be healed. */
    void carryOut(Supervisor supervisor) {
        try {
            if (plan.scenario().holds()) {
                inject(rule.lastHit().orElseThrow(), supervisor);
            } else if (plan.scenario().killsBroker()) {
                var _ = supervisor.await(TAKEOVER, () -> evidence.activity().hasWorkAfter(evidence.firstFault()));
            }
        } catch (ControlException e) {
            // The program has finished, or its transaction had no records.
            if (e.code() != ControlException.Code.NOT_FOUND && supervisor.isRunning()) {
                throw e;
            }
            miss = "its target had gone before the fault could strike";
        } finally {
            rule.release(false);
        }
    }

    private void inject(InterceptedRequest request, Supervisor supervisor) {
        String topic = request.topics().isEmpty() ? "" : request.topics().getFirst();
        switch (plan.scenario()) {
            case PAUSE_LEADER -> {
                inject("do", "pause", "broker", rule.lastBroker());
                rule.release(false);
                var _ = supervisor.await(PAUSE, () -> false);
                inject("do", "resume", "broker", rule.lastBroker());
            }
            case MOVE_LEADER, MOVE_QUEUE_LEADER ->
                inject("do", "move_leader", "topic", topic, "partition", partitionLedBy(rule.lastBroker(), topic));
            case UNAVAILABLE -> {
                ActiveRule outage = kit.rules().add(Rule.unavailable(topic));
                // The held request is past the new rule, so the client has to send it again.
                rule.release(true);
                var _ = supervisor.await(settings.outage(), () -> false);
                kit.rules().remove(outage, false);
                evidence.onRecovery("topic " + Arguments.quoted(topic) + " is available");
                miss = kit.rules().hits(outage) > 0 ? "" : "the program sent no request during the outage";
            }
            case ROLLING_RESTART -> inject("do", "rolling_restart");
            case MOVE_COORDINATOR -> inject("do", "move_coordinator", "group", request.group());
            case REBALANCE -> {
                rule.release(false);
                rebalance(supervisor);
            }
            case EXPIRE_SESSION -> {
                int before = evidence.mark();
                boolean hasExpired = supervisor.expireSessions(fault -> evidence.onFault(fault, true));
                rule.release(false);
                awaitJoin(supervisor, before, hasExpired ? REJOIN_TIMEOUT : Duration.ZERO);
            }
            case ABORT_TRANSACTION ->
                inject("do", "abort_transaction", "transactional_id", request.transactionalId(), "timeout_ms", 0);
            case CRASH_BEFORE_COMMIT,
                    CRASH_AFTER_COMMIT,
                    CRASH_BEFORE_ACKNOWLEDGE,
                    CRASH_AFTER_ACKNOWLEDGE,
                    CRASH_BEFORE_FIRST_COMMIT -> crash(supervisor);
            case CRASH_DURING_PRODUCE -> {
                // A program that does not wait for its output now has time to commit its input.
                int before = commits();
                var _ = supervisor.await(COMMIT_INTERVAL, () -> commits() > before);
                crash(supervisor);
            }
            case CRASH -> {
                rule.release(false);
                var _ = supervisor.await(START_OF_WORK, () -> false);
                crash(supervisor);
            }
            case TERMINATE -> {
                rule.release(false);
                var _ = supervisor.await(START_OF_WORK, () -> false);
                evidence.onFault("SIGTERM to the program", false);
                supervisor.terminate();
                contact = evidence.mark();
                supervisor.restart();
            }
            case SECOND_INSTANCE -> {
                int loaded = evidence.mark();
                var _ = supervisor.await(TAKEOVER, () -> evidence.activity().hasWorkAfter(loaded));
                evidence.onFault("a second instance joins", false);
                rule.release(false);
                awaitJoin(supervisor, loaded, REJOIN_TIMEOUT);
            }
            case FREEZE -> freeze(supervisor);
            default -> throw new IllegalArgumentException(plan.scenario() + " holds no request");
        }
    }

    private void crash(Supervisor supervisor) {
        supervisor.kill();
        rule.release(true);
        // Requests that were in flight may still arrive. Later ones come from a process that the kill has missed.
        var _ = Polling.holdsWithin(AFTER_KILL, () -> false);
        long requests = evidence.activity().requests();
        if (Polling.holdsWithin(AFTER_KILL, () -> evidence.activity().requests() > requests)) {
            miss = "a client has outlived the SIGKILL; start it as a child of the command, and not through a daemon";
        }
        evidence.activity().forgetErrors();
        supervisor.restart();
    }

    private int commits() {
        return evidence.activity().successes("").getOrDefault(Operation.COMMIT, 0);
    }

    private void awaitJoin(Supervisor supervisor, int after, Duration timeout) {
        var _ = supervisor.await(
                timeout, () -> evidence.activity().joinAfter(after).isPresent());
        awaitedJoin = after;
    }

    /** Waits for a stable group, since further members may still be joining. */
    private void rebalance(Supervisor supervisor) {
        var _ = supervisor.await(
                START_TIMEOUT, () -> kit.groups().withMembers().stream().anyMatch(Groups::isStable));
        int before = evidence.mark();
        Map<String, Long> epochs = new HashMap<>();
        for (DescribeGroupResponse group : kit.groups().withMembers()) {
            try {
                inject("do", "rebalance", "group", group.getGroup(), "wait", false, "timeout_ms", TARGET_TIMEOUT_MS);
                epochs.put(group.getGroup(), group.getGroupEpoch());
            } catch (ControlException e) {
                // A member has joined or left meanwhile.
                if (e.code() != ControlException.Code.TIMEOUT) {
                    throw e;
                }
            }
        }
        // With the consumer protocol of KIP-848, members give up and regain their partitions without a join.
        boolean hasRebalanced = !epochs.isEmpty()
                && supervisor.await(
                        REJOIN_TIMEOUT,
                        () -> kit.groups().withMembers().stream()
                                .anyMatch(group -> Groups.isStable(group)
                                        && group.getGroupEpoch()
                                                > epochs.getOrDefault(group.getGroup(), Long.MAX_VALUE)));
        if (hasRebalanced && evidence.activity().joinAfter(before).isEmpty()) {
            contact = evidence.mark();
        } else {
            awaitedJoin = before;
        }
    }

    private void freeze(Supervisor supervisor) {
        List<DescribeGroupResponse> frozen = kit.groups().withMembers();
        evidence.onFault("SIGSTOP to the program", true);
        supervisor.signal("STOP");
        try {
            supervisor.startSecond();
            Set<String> members = memberIds(frozen);
            var _ = supervisor.await(
                    MAX_FREEZE,
                    () -> Collections.disjoint(members, memberIds(kit.groups().withMembers())));
            frozen.forEach(group -> group.getMembersList()
                    .forEach(member -> kit.groups().expire(group.getGroup(), member.getMemberId())));
            int expired = evidence.mark();
            var _ = supervisor.await(
                    REJOIN_TIMEOUT,
                    () -> evidence.activity().hasWorkAfter(expired)
                            || supervisor.secondExitCode().isPresent());
            var _ = supervisor.await(TAKEOVER, () -> supervisor.secondExitCode().isPresent());
        } finally {
            supervisor.signal("CONT");
        }
        evidence.onRecovery("SIGCONT to the program");
        int resumed = evidence.mark();
        rule.release(false);
        awaitJoin(supervisor, resumed, REJOIN_TIMEOUT);
    }

    private static Set<String> memberIds(List<DescribeGroupResponse> groups) {
        return groups.stream()
                .flatMap(group -> group.getMembersList().stream())
                .map(GroupMember::getMemberId)
                .collect(Collectors.toSet());
    }

    private int partitionLedBy(int broker, String topic) {
        return kit.topics().describe(topic).stream()
                .flatMap(found -> found.getTopic().getPartitionsList().stream())
                .filter(partition -> partition.getLeader().getLeaderId() == broker)
                .map(PartitionMetadata::getPartition)
                .findFirst()
                .orElse(0);
    }

    private void inject(Object... fields) {
        var _ = kit.intents().inject(Arguments.of(fields));
    }
}
