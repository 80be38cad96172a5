package dev.balsa.testkit.run;

import dev.balsa.broker.api.intercept.InterceptedRequest.Operation;
import dev.balsa.testkit.fault.Rule;
import dev.balsa.testkit.json.Arguments;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The faults of {@code balsa test}. Each strikes at a request of the program, so it never misses a short run. */
public enum Scenario {
    LOSE_PRODUCE_REQUEST(Operation.PRODUCE, "a write is lost before it takes effect", "lose_request"),
    LOSE_PRODUCE_RESPONSE(Operation.PRODUCE, "a write takes effect and its response is lost", "lose_response"),
    PRODUCE_TIMEOUT(
            Operation.PRODUCE,
            "a write takes effect and times out",
            "error",
            "error",
            "REQUEST_TIMED_OUT",
            "applied",
            true),
    PRODUCE_RETRIABLE(
            Operation.PRODUCE,
            "a write gets a retriable error before it takes effect, so later writes can overtake it",
            "error",
            "error",
            "NOT_ENOUGH_REPLICAS"),
    PRODUCE_REJECTED(
            Operation.PRODUCE,
            "a write is rejected for good, which the program must handle or report",
            "error",
            "error",
            "POLICY_VIOLATION"),
    LOSE_UNREPLICATED(
            Operation.PRODUCE, "the leader is replaced before it has replicated a write", "lose_unreplicated"),
    KILL_LEADER(null, "a leader is killed before it responds", "kill_broker", "applied", true),
    PAUSE_LEADER(null, "a leader freezes for 4 s"),
    MOVE_LEADER(null, "leadership moves to another broker"),
    UNAVAILABLE(null, "a topic has no leader for the time of --outage"),
    ROLLING_RESTART(null, "all brokers restart in turn"),
    LOSE_FETCH_RESPONSE(Operation.FETCH, "fetched records are lost on their way", "lose_response"),
    LOSE_COMMIT_REQUEST(Operation.COMMIT, "an offset commit is lost before it takes effect", "lose_request"),
    LOSE_COMMIT_RESPONSE(Operation.COMMIT, "an offset commit takes effect and its response is lost", "lose_response"),
    KILL_COORDINATOR(
            Operation.COMMIT, "a group's coordinator is killed before it responds", "kill_broker", "applied", true),
    MOVE_COORDINATOR(Operation.COMMIT, "a group's coordinator moves to another broker"),
    REBALANCE(Operation.FETCH, "all members of the groups must revoke their partitions"),
    EXPIRE_SESSION(Operation.FETCH, "the sessions of all members expire"),
    LOSE_END_TRANSACTION_RESPONSE(
            Operation.END_TRANSACTION, "a transaction ends and the response is lost", "lose_response"),
    ABORT_TRANSACTION(Operation.END_TRANSACTION, "a transaction times out just before its commit"),
    CRASH_BEFORE_COMMIT(
            Operation.COMMIT, "the program is killed as it commits, and run again (needs --crash or --service)"),
    CRASH_AFTER_COMMIT(
            Operation.COMMIT,
            "the program is killed once it has committed, and run again (needs --crash or --service)"),
    CRASH_DURING_PRODUCE(
            Operation.PRODUCE,
            "a consumer is killed while its output is in flight, and run again (needs --crash or --service)"),
    CRASH_BEFORE_FIRST_COMMIT(
            Operation.FETCH, "the service is killed before its group has any committed offset (needs --service)"),
    CRASH(null, "the service is killed under load, and is started again (needs --service)"),
    TERMINATE(null, "the service gets SIGTERM under load, and is started again (needs --service)"),
    SECOND_INSTANCE(Operation.JOIN, "a second instance joins the group under load (needs --service)"),
    FREEZE(null, "the service freezes past its session, while a second instance takes over (needs --service)"),
    LOSE_RECEIVE_RESPONSE(Operation.RECEIVE, "records of a queue are locked, and lost on their way", "lose_response"),
    LOSE_ACKNOWLEDGE_REQUEST(
            Operation.ACKNOWLEDGE, "an acknowledgement is lost before it takes effect", "lose_request"),
    LOSE_ACKNOWLEDGE_RESPONSE(
            Operation.ACKNOWLEDGE, "an acknowledgement takes effect and its response is lost", "lose_response"),
    KILL_QUEUE_BROKER(Operation.ACKNOWLEDGE, "a broker is killed as it receives an acknowledgement", "kill_broker"),
    MOVE_QUEUE_LEADER(Operation.ACKNOWLEDGE, "leadership moves while records of a queue are locked"),
    CRASH_BEFORE_ACKNOWLEDGE(
            Operation.ACKNOWLEDGE,
            "the program is killed as it acknowledges, and run again (needs --crash or --service)"),
    CRASH_AFTER_ACKNOWLEDGE(
            Operation.ACKNOWLEDGE,
            "the program is killed once it has acknowledged, and run again (needs --crash or --service)");

    private final @Nullable Operation operation;
    private final String description;

    @SuppressWarnings("ImmutableEnumChecker") // An unmodifiable list of strings and booleans.
    private final List<Object> effect;

    /**
     * @param operation null if that depends on the program; see {@link #operations}
     * @param effect the rule's "do" and its further fields; none for a fault that strikes while a request is held
     */
    Scenario(@Nullable Operation operation, String description, Object... effect) {
        this.operation = operation;
        this.description = description;
        this.effect = List.of(effect);
    }

    /** The name on the command line. */
    public String label() {
        return Arguments.nameOf(this).replace('_', '-');
    }

    public String description() {
        return description;
    }

    boolean crashesProgram() {
        return this == CRASH_BEFORE_COMMIT
                || this == CRASH_BEFORE_ACKNOWLEDGE
                || this == CRASH_DURING_PRODUCE
                || this == CRASH_BEFORE_FIRST_COMMIT
                || crashesAfterEffect();
    }

    private boolean crashesAfterEffect() {
        return this == CRASH_AFTER_COMMIT || this == CRASH_AFTER_ACKNOWLEDGE;
    }

    /** Whether another replica must take over a partition. */
    boolean needsReplicas() {
        return this == LOSE_UNREPLICATED
                || this == KILL_LEADER
                || this == MOVE_LEADER
                || this == KILL_COORDINATOR
                || this == KILL_QUEUE_BROKER
                || this == MOVE_QUEUE_LEADER;
    }

    boolean holds() {
        return effect.isEmpty();
    }

    boolean needsService() {
        return this == CRASH
                || this == TERMINATE
                || this == SECOND_INSTANCE
                || this == FREEZE
                || this == CRASH_BEFORE_FIRST_COMMIT;
    }

    /** Whether it concerns only a program that commits offsets. */
    boolean needsCommits() {
        return this == CRASH_DURING_PRODUCE || this == CRASH_BEFORE_FIRST_COMMIT;
    }

    /** Whether the program meets it only by joining its group again. */
    boolean needsMembers() {
        return this == REBALANCE || this == EXPIRE_SESSION || this == SECOND_INSTANCE || this == FREEZE;
    }

    /** Whether a broker is down afterwards, until the cluster is healed. */
    boolean killsBroker() {
        return effect.contains("kill_broker");
    }

    /** Whether it has been exercised even if the program has no work afterwards. */
    boolean mayEndProgram() {
        return crashesProgram() || this == PRODUCE_REJECTED;
    }

    /**
     * The operations at which it strikes, with one run for each. None if the program does not send them.
     *
     * @param sent the operations of the run without faults
     */
    List<Operation> operations(Set<Operation> sent, boolean isService) {
        return switch (this) {
            case KILL_LEADER, PAUSE_LEADER, MOVE_LEADER, UNAVAILABLE ->
                Stream.concat(first(sent, Operation.PRODUCE), first(sent, Operation.FETCH, Operation.ACKNOWLEDGE))
                        .toList();
            case ROLLING_RESTART ->
                first(sent, Operation.PRODUCE, Operation.FETCH, Operation.ACKNOWLEDGE)
                        .toList();
            case CRASH, TERMINATE ->
                first(sent, Operation.FETCH, Operation.RECEIVE, Operation.PRODUCE)
                        .toList();
            // In the middle of a batch, so that the instance carries on with it when it wakes.
            case FREEZE ->
                first(sent, Operation.PRODUCE, Operation.COMMIT, Operation.FETCH)
                        .toList();
            // A commit is then sure to be rejected. That of a job may be its last request.
            case EXPIRE_SESSION ->
                (isService ? first(sent, Operation.COMMIT, Operation.FETCH) : first(sent, Operation.FETCH)).toList();
            default -> first(sent, Objects.requireNonNull(operation)).toList();
        };
    }

    private static Stream<Operation> first(Set<Operation> sent, Operation... candidates) {
        return Stream.of(candidates).filter(sent::contains).limit(1);
    }

    /** The request that a program must send for this fault, in words. */
    String needs() {
        return operation == null
                ? "produce or fetch"
                : Arguments.nameOf(operation).replace('_', ' ');
    }

    /** @param client the only client to hit, or empty */
    Rule rule(Operation on, int skip, String client) {
        List<Object> fields = new ArrayList<>(List.of("on", Arguments.nameOf(on), "skip", skip, "do"));
        // Most fetches are empty, and only a response shows which are not.
        boolean isRead = on == Operation.FETCH || on == Operation.RECEIVE;
        fields.addAll(holds() ? List.of("hold", "applied", isRead || crashesAfterEffect()) : effect);
        if (!client.isEmpty()) {
            fields.addAll(List.of("client_id", client));
        }
        return Rule.parse(Arguments.of(fields.toArray()));
    }

    /** The number of requests to spare first. It depends on nothing but the seed, and is mostly small. */
    int skip(long seed) {
        if (this == SECOND_INSTANCE || this == CRASH_BEFORE_FIRST_COMMIT) {
            return 0;
        }
        SplittableRandom random = new SplittableRandom(seed * 1_000_003 + name().hashCode());
        return random.nextInt(1 << random.nextInt(6));
    }
}
