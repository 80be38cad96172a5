package dev.balsa.broker.limit;

import dev.balsa.broker.error.Failure;
import dev.balsa.common.error.ErrorReason;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** A resource of one broker that grows with clients or with time. The ids are part of the public API. */
public enum Limit {
    DISK(Unit.BYTES, Effect.NOTICE, "shorten retention, delete topics, or add disk space"),
    CONNECTIONS(
            Unit.COUNT,
            Effect.REJECTION,
            "close unused clients, for example with `balsa cluster disconnect`, or raise max.connections, the open file limit of the process and its memory"),
    HTTP_CALLS(Unit.COUNT, Effect.REJECTION, "send fewer calls at once, or raise the heap and the open file limit"),
    HTTP_WAITING_CALLS(
            Unit.COUNT,
            Effect.REJECTION,
            "spread HTTP consumers over the brokers, or raise the heap and the open file limit"),
    SUBSCRIPTIONS(Unit.COUNT, Effect.NOTICE, "close unused subscriptions, or read with Fetch instead"),
    REPLICAS(Unit.COUNT, Effect.NOTICE, "delete topics, add brokers, or raise the heap and journal.files"),
    PARTITIONS(Unit.COUNT, Effect.NOTICE, "delete topics or, for up to 100,000, raise the heap of every node"),
    METADATA_MEMORY(
            Unit.BYTES, Effect.NOTICE, "delete topics, queues, ACLs or options, or raise the heap of every node"),
    ACLS(Unit.COUNT, Effect.NOTICE, "delete unused ACLs, or replace literal ones by prefixed ones"),
    USERS(Unit.COUNT, Effect.NOTICE, "delete unused users, or authenticate with certificates or tokens"),
    QUOTAS(Unit.COUNT, Effect.NOTICE, "delete unused quotas, or use the default quota"),
    GROUP_OPTIONS(Unit.COUNT, Effect.NOTICE, "reset the options of unused groups, or set defaults for all brokers"),
    QUEUES(Unit.COUNT, Effect.REJECTION, "delete unused queues"),
    QUEUE_PARTITIONS(
            Unit.COUNT,
            Effect.REJECTION,
            "delete unused queues, above all on topics with many partitions, or raise the heap"),
    QUEUE_MEMORY(
            Unit.BYTES, Effect.NOTICE, "finish or reset the delayed and blocked records of queues, or raise the heap"),
    PRODUCERS(
            Unit.COUNT, Effect.REJECTION, "reuse producers, lower producer.id.expiration.ms, or raise state.max.bytes"),
    TRANSACTIONAL_IDS(
            Unit.COUNT,
            Effect.REJECTION,
            "reuse transactional ids, lower transactional.id.expiration.ms, or raise state.max.bytes"),
    STORED_GROUPS(
            Unit.BYTES,
            Effect.REJECTION,
            "delete unused groups, lower offsets.retention.minutes, or raise state.max.bytes"),
    GROUP_MEMORY(Unit.BYTES, Effect.REJECTION, "stop unused consumers, or raise the heap"),
    TRANSACTION_MEMORY(Unit.BYTES, Effect.REJECTION, "end or abort open transactions, or raise the heap"),
    ABORTED_TRANSACTIONS(
            Unit.BYTES,
            Effect.REJECTION,
            "delete old records of the topics with many aborted transactions, lower their retention, or raise the heap"),
    REMOTE_SEGMENTS(
            Unit.COUNT,
            Effect.NOTICE,
            "shorten the retention of tiered topics, raise their segment.bytes and segment.ms, or raise the heap"),
    PRODUCER_MEMORY(Unit.BYTES, Effect.BACKPRESSURE, "raise the heap"),
    PRODUCE_MEMORY(Unit.BYTES, Effect.BACKPRESSURE, "raise the heap"),
    FETCH_MEMORY(Unit.BYTES, Effect.BACKPRESSURE, "raise the heap and the direct memory"),
    FETCH_SESSIONS(Unit.BYTES, Effect.BACKPRESSURE, "raise the heap"),
    SHARE_SESSIONS(Unit.BYTES, Effect.REJECTION, "close unused share consumers, or raise the heap"),
    LISTING_MEMORY(Unit.BYTES, Effect.BACKPRESSURE, "ask for less at a time, or raise the heap"),
    HEAP(Unit.BYTES, Effect.BACKPRESSURE, "raise the heap"),
    REQUEST_MEMORY(
            Unit.BYTES,
            Effect.THROTTLING,
            "keep fewer calls open, end those of one client with `balsa cluster disconnect`, or raise the heap"),
    LOGINS(Unit.COUNT, Effect.BACKPRESSURE, "retry shortly, and stop the clients whose logins fail");

    /** The key of the limit's id in {@link Failure#metadata}. */
    static final String METADATA_KEY = "limit";

    public enum Unit {
        BYTES,
        COUNT
    }

    /** The effect of an exhausted limit on clients and on cluster health. */
    public enum Effect {
        /** Requests wait or are retried, and the use falls without an operator. Never reported. */
        BACKPRESSURE,
        /** The same, but a client can keep its use. A warning while one holder is near its fair share. */
        THROTTLING,
        /** Only an operator's commands fail, another check reports it, or clients can do without. A warning. */
        NOTICE,
        /** New clients are rejected. A warning at first, then a problem. */
        REJECTION
    }

    private final Unit unit;
    private final Effect effect;
    private final String remedy;

    Limit(Unit unit, Effect effect, String remedy) {
        this.unit = unit;
        this.effect = effect;
        this.remedy = remedy;
    }

    /** Returns the limit with this id, or empty if this release does not know it. */
    public static Optional<Limit> of(String id) {
        return Arrays.stream(values()).filter(limit -> limit.id().equals(id)).findFirst();
    }

    /** The name in the CLI, in metrics and in errors, such as {@code transactional-ids}. */
    public String id() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    public Unit unit() {
        return unit;
    }

    Effect effect() {
        return effect;
    }

    public String remedy() {
        return remedy;
    }

    /** Returns the error for a request that this limit rejects, which {@link Rejections} can count. */
    public Failure failure(ErrorReason reason, String cause) {
        return Failure.of(reason, cause + " (limit " + id() + " in `balsa cluster limits`); " + remedy)
                .with(METADATA_KEY, id());
    }

    /** Like {@link #failure}, for a holder that may not have more although the limit has room for others. */
    public Failure overShare(ErrorReason reason, String holder) {
        return failure(reason, holder + " would exceed its fair share, and the rest is kept for other principals");
    }
}
