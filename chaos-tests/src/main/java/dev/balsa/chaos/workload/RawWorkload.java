package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.proto.v1.FetchConsistency;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.DoubleUnaryOperator;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The registry of the workloads that use raw gRPC. An entry says which clients it has, which {@link LoadKind} runs them
 * against real brokers, and which {@link Feature}s run them in the simulator. Append new entries: their order decides
 * the clients' process numbers, and so the course of every simulated seed.
 */
@SuppressWarnings("ImmutableEnumChecker") // The records and functions have no mutable state.
public enum RawWorkload {
    QUORUM_SENDER(
            one((process, topics) -> new RawSender(process, topics.main(), AckLevel.ALL)),
            sender(LoadKind.RAW, rate -> rate),
            simulated("raw-acks-" + AckLevel.ALL.text(), 1, 300)),
    READER(
            one((process, topics) ->
                    new RawReader(process, topics.main(), topics.main().partitions())),
            other(LoadKind.RAW, 40),
            simulated("raw-read", 1, 300)),
    LEADER_SENDER(
            one((process, topics) -> new RawSender(process, topics.main(), AckLevel.LEADER)),
            sender(LoadKind.RAW, rate -> rate),
            simulated("raw-acks-" + AckLevel.LEADER.text(), 1, 300, Feature.PRODUCE)),
    UNACKNOWLEDGED_SENDER(
            one((process, topics) -> new RawSender(process, topics.main(), AckLevel.NONE)),
            null,
            simulated("raw-acks-" + AckLevel.NONE.text(), 1, 300, Feature.PRODUCE)),
    STORMS(
            topics -> Collections.nCopies(2, process -> new StormSender(process, topics.main())),
            sender(LoadKind.STORM, rate -> rate),
            simulated("storm", 1, 500, Feature.PRODUCE)),
    END_OFFSETS(
            one((process, topics) -> new EndOffsetPoller(process, topics.main())),
            other(LoadKind.RAW, 5),
            simulated("ends", 1, 300, Feature.PRODUCE)),
    STREAMS(
            topics -> List.of(
                    process -> new StreamSender(process, topics.main(), true),
                    process -> new StreamSender(process, topics.main(), false)),
            null,
            simulated("streams", 1, 500, Feature.STREAMS)),
    COMMITTER(
            one((process, topics) -> new RawCommitter(process, topics.main())),
            other(LoadKind.RAW, 5),
            simulated("raw-commit", 1, 300, Feature.GROUPS)),
    MEMBERS(
            topics -> Collections.nCopies(
                    topics.group().members(),
                    process -> new RawMember(
                            process,
                            topics.main(),
                            topics.group().id(),
                            topics.group().sessionMs())),
            new Real(LoadKind.MEMBERS, Role.MEMBER, _ -> 20),
            simulated("raw-group", 1, 200, Feature.GROUPS)),
    TRANSACTIONS(
            topics -> new TransactionLoad(topics.main().group()).producers(topics.main()),
            sender(LoadKind.TRANSACTIONS, TransactionLoad::perSecond),
            simulated("transactions", 1, 500, Feature.TRANSACTIONS)),
    COMMITTED_READER(
            one((process, topics) -> new CommittedReader(process, topics.main())),
            other(LoadKind.TRANSACTIONS, 40),
            simulated("read-committed", 1, 300, Feature.TRANSACTIONS)),
    IDLE_SENDER(
            one((process, topics) -> RawSender.forIdlePartitions(process, topics.idle())),
            sender(LoadKind.IDLE, _ -> 20),
            simulated("idle-sender", 200, 600, Feature.IDLE)),
    IDLE_READER(
            one((process, topics) ->
                    new RawReader(process, topics.idle(), topics.idle().partitions())),
            other(LoadKind.IDLE, 40),
            null),
    IDLE_END_OFFSETS(
            one((process, topics) -> new EndOffsetPoller(process, topics.idle())), other(LoadKind.IDLE, 1), null),
    REGISTERS(
            topics -> Collections.nCopies(4, process -> new RegisterClient(process, topics.main())),
            other(LoadKind.REGISTER, 10),
            null),
    MEMBERSHIP(
            one((process, topics) -> new MembershipChurn(process, topics.main(), false)),
            other(LoadKind.MEMBERSHIP, 3),
            null),
    TOPIC_CHURN(
            one((process, topics) -> new TopicChurn(process, topics.main())),
            other(LoadKind.ADMIN, 5),
            simulated("churn", 1, 500, Feature.TOPIC_CHURN)),
    ACCESS_CHURN(
            one((process, topics) -> new AccessChurn(process, topics.main())),
            null,
            simulated("churn", 1, 500, Feature.ACCESS_CHURN)),
    MOVERS(topics -> ReplicaMover.forEach(topics.moved()), null, simulated("moves", 1, 1_000, Feature.MOVES)),
    KEY_WRITERS(
            topics -> topics.compaction().writers(),
            sender(LoadKind.COMPACTION, TransactionLoad::perSecond),
            simulated("write-keys", 1, 500, Feature.COMPACTION)),
    KEY_SCANNER(
            one((process, topics) -> topics.compaction().scanner(process, FetchConsistency.FETCH_CONSISTENCY_LEADER)),
            other(LoadKind.COMPACTION, 20),
            simulated("read-keys", 1, 500, Feature.COMPACTION)),
    KEY_MOVERS(
            topics -> topics.compaction().movers(),
            other(LoadKind.COMPACTION, 1),
            simulated("moves", 1, 3_000, Feature.COMPACTION, Feature.MOVES)),
    SESSION_READER(
            one((process, topics) ->
                    new SessionReader(process, topics.main(), /* readsFollowers= */ false, /* readCommitted= */ false)),
            other(LoadKind.RAW, 10),
            simulated("fetch-sessions", 1, 200, Feature.FETCH_SESSIONS)),
    COMMITTED_SESSION_READER(
            one((process, topics) ->
                    new SessionReader(process, topics.main(), /* readsFollowers= */ false, /* readCommitted= */ true)),
            other(LoadKind.TRANSACTIONS, 10),
            simulated("fetch-sessions", 1, 200, Feature.FETCH_SESSIONS, Feature.TRANSACTIONS)),
    IDLE_SESSION_READER(
            one((process, topics) ->
                    new SessionReader(process, topics.idle(), /* readsFollowers= */ false, /* readCommitted= */ false)),
            other(LoadKind.IDLE, 10),
            simulated("fetch-sessions", 1, 200, Feature.FETCH_SESSIONS, Feature.IDLE)),
    FOLLOWER_READER(
            one((process, topics) ->
                    new SessionReader(process, topics.main(), /* readsFollowers= */ true, /* readCommitted= */ false)),
            other(LoadKind.RAW, 10),
            simulated("follower-reads", 1, 200, Feature.FOLLOWER_READS)),
    COMMITTED_FOLLOWER_READER(
            one((process, topics) ->
                    new SessionReader(process, topics.main(), /* readsFollowers= */ true, /* readCommitted= */ true)),
            other(LoadKind.TRANSACTIONS, 10),
            simulated("follower-reads", 1, 200, Feature.FOLLOWER_READS, Feature.TRANSACTIONS)),
    IDLE_FOLLOWER_READER(
            one((process, topics) ->
                    new SessionReader(process, topics.idle(), /* readsFollowers= */ true, /* readCommitted= */ false)),
            other(LoadKind.IDLE, 10),
            simulated("follower-reads", 1, 200, Feature.FOLLOWER_READS, Feature.IDLE)),
    FOLLOWER_KEY_SCANNER(
            one((process, topics) -> topics.compaction().scanner(process, FetchConsistency.FETCH_CONSISTENCY_FOLLOWER)),
            other(LoadKind.COMPACTION, 10),
            simulated("follower-reads", 1, 500, Feature.FOLLOWER_READS, Feature.COMPACTION)),
    APPENDERS(
            topics -> Collections.nCopies(4, process -> new RawAppender(process, topics.main())),
            sender(LoadKind.APPENDS, rate -> rate),
            simulated("appends", 1, 800, Feature.PRODUCE)),
    JOB_WRITERS(
            topics -> List.of(
                    process -> topics.queues().writer(process, 0, /* isTransactional= */ false),
                    process -> topics.queues().writer(process, 0, /* isTransactional= */ true)),
            sender(LoadKind.QUEUES, _ -> 10),
            simulated("queues", 1, 1_000, Feature.QUEUES)),
    RARE_JOB_WRITER(
            one((process, topics) -> topics.queues().writer(process, 1, /* isTransactional= */ false)),
            sender(LoadKind.QUEUES, _ -> 1),
            simulated("queues", 1, 7_000, Feature.QUEUES)),
    QUEUE_WORKERS(
            topics -> topics.queues().workers(),
            new Real(LoadKind.QUEUES, Role.MEMBER, _ -> 10),
            simulated("queues", 1, 500, Feature.QUEUES)),
    QUEUE_LIFECYCLES(
            one((process, topics) -> QueueLifecycle.repeating(process, topics.queues())),
            other(LoadKind.QUEUES, 50),
            simulated("queues", 1, 10, Feature.QUEUES)),
    DEAD_LETTER_BLOCKER(
            one((process, topics) -> topics.queues().deadLetterBlocker(process)),
            other(LoadKind.QUEUES, 10),
            simulated("queues", 1, 10, Feature.QUEUES)),
    GROUP_INSPECTOR(
            one((process, topics) ->
                    new GroupInspector(process, topics.main(), topics.group().id())),
            null,
            simulated("inspect", 1, 300, Feature.GROUPS)),
    RELOCATION_SENDER(
            one((process, topics) -> new RawSender(process, topics.main(), AckLevel.ALL)),
            null,
            simulated("raw-acks-" + AckLevel.ALL.text(), 1, 150, Feature.RELOCATIONS)),
    /** While one sender waits for a deposed leader, another finds its successor. */
    LEASE_SENDERS(
            topics -> Collections.nCopies(2, process -> new RawSender(process, topics.main(), AckLevel.ALL)),
            null,
            simulated("raw-acks-" + AckLevel.ALL.text(), 1, 300, Feature.LEASE_READS)),
    LEASE_READER(
            one((process, topics) -> new LeaseReader(process, topics.main())),
            null,
            simulated("lease-reads", 1, 150, Feature.LEASE_READS));

    /** Senders are stopped first, so that their records are read. Senders and members are the clients to crash. */
    enum Role {
        SENDER,
        MEMBER,
        OTHER
    }

    /** @param perSecond maps the run's rate of sends to each client's rate of iterations */
    record Real(LoadKind kind, Role role, DoubleUnaryOperator perSecond) {}

    /**
     * The use in a seed that draws its features.
     *
     * @param name the workload's name in the history
     * @param features those that the seed must all have drawn
     */
    public record Simulated(String name, long minPauseMs, long maxPauseMs, Set<Feature> features) {}

    private interface Clients extends Function<Topics, List<Function<ClientProcess, RawClient>>> {}

    private final Clients clients;
    private final @Nullable Real real;
    private final @Nullable Simulated simulated;

    RawWorkload(Clients clients, @Nullable Real real, @Nullable Simulated simulated) {
        this.clients = clients;
        this.real = real;
        this.simulated = simulated;
    }

    /** Returns a factory for each client. */
    public List<Function<ClientProcess, RawClient>> clients(Topics topics) {
        return clients.apply(topics);
    }

    Optional<Real> real() {
        return Optional.ofNullable(real);
    }

    public Optional<Simulated> simulated() {
        return Optional.ofNullable(simulated);
    }

    private static Simulated simulated(String name, long minPauseMs, long maxPauseMs, Feature... features) {
        return new Simulated(name, minPauseMs, maxPauseMs, Set.of(features));
    }

    private static Clients one(BiFunction<ClientProcess, Topics, RawClient> factory) {
        return topics -> List.of(process -> factory.apply(process, topics));
    }

    private static Real sender(LoadKind kind, DoubleUnaryOperator perSecond) {
        return new Real(kind, Role.SENDER, perSecond);
    }

    private static Real other(LoadKind kind, int perSecond) {
        return new Real(kind, Role.OTHER, _ -> perSecond);
    }
}
