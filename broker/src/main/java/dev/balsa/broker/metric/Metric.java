package dev.balsa.broker.metric;

import java.util.List;
import java.util.Locale;

/** Defines Balsa's own metrics. {@code docs/reference/metrics.md} is generated from it. */
public enum Metric {
    BUILD(Type.INFO, "The version of Balsa. Always 1.", "version"),
    READY(Type.GAUGE, "1 if /readyz succeeds, otherwise 0."),
    NODE(Type.INFO, "The identity of this node. Always 1.", "cluster_id", "node_id"),
    STALL_SECONDS(
            Type.GAUGE,
            "How long the slowest event loop or disk has kept a probe waiting. Near 0 when healthy.",
            "component"),

    REQUESTS(
            Type.COUNTER,
            "Requests completed and streams closed on the client listener and the HTTP API.",
            "method",
            "code"),
    REQUEST_DURATION_SECONDS(
            Type.HISTOGRAM, "Duration of unary requests, including the wait of a long poll.", "method"),
    CLIENT_CONNECTIONS(Type.GAUGE, "Open client connections."),
    LISTENER_CONNECTIONS(Type.GAUGE, "Open connections of each gRPC and Kafka listener.", "listener"),
    ACL_DENIALS(Type.COUNTER, "Operations that the ACLs have denied or, with authorization.log.only, would have."),
    CLIENT_MEMORY_USED_BYTES(Type.GAUGE, "Memory reserved for client requests and responses.", "budget"),
    CLIENT_MEMORY_LIMIT_BYTES(Type.GAUGE, "Size of the budget, beyond which clients are throttled.", "budget"),

    PRODUCE_RECORDS(Type.COUNTER, "Records acknowledged by partitions that this broker leads.", "topic"),
    PRODUCE_BYTES(Type.COUNTER, "Size of the acknowledged record batches, after compression.", "topic"),
    PRODUCE_DURATION_SECONDS(Type.HISTOGRAM, "Time from the validation of a batch to its acknowledgement.", "acks"),
    PRODUCE_ERRORS(Type.COUNTER, "Batches that failed. Clients retry many of them.", "reason"),
    ADMISSION_WAITING_BATCHES(Type.GAUGE, "Produced batches that wait for their turn on an event loop."),
    ADMISSION_DELAYED_BATCHES(
            Type.COUNTER,
            "Batches that have waited, and were then admitted, or dropped because they expired or their client disconnected.",
            "outcome"),
    ADMISSION_WAIT_SECONDS(Type.COUNTER, "Total time that those batches have waited."),
    FETCH_RECORDS(Type.COUNTER, "Records in the batches read from replicas on this broker.", "topic"),
    FETCH_BYTES(Type.COUNTER, "Size of the fetched record batches, after compression.", "topic"),
    FETCH_SENDFILE_BYTES(Type.COUNTER, "Size of the record batches that the Kafka listener has sent with `sendfile`."),
    FETCH_SENDFILE_EXPIRED_BYTES(
            Type.COUNTER,
            "Size of the batches that were verified again and copied instead, because their client was slow or they had"
                    + " left the page cache."),
    FETCH_SENDFILE_OPEN_FILES(
            Type.GAUGE, "Segment files that are open for responses. At 128, further fetches copy their batches."),
    FETCH_ERRORS(Type.COUNTER, "Partitions that failed in a fetch.", "reason"),

    BROKERS(
            Type.GAUGE,
            "Registered nodes that are alive or down, according to the controller or, while it is unreachable, to this node's peer connections.",
            "state"),
    CONTROLLER_ACTIVE(Type.GAUGE, "1 on the active controller, otherwise 0."),
    CONTROLLER_VOTERS_OUT_OF_SYNC(
            Type.GAUGE, "On the active controller, the controllers that are unreachable or lagging; otherwise 0."),
    METADATA_INDEX(Type.GAUGE, "The last index of the metadata log that this node has applied."),
    TOPICS(Type.GAUGE, "Topics in the cluster, including internal ones."),
    PARTITIONS(Type.GAUGE, "Partitions in the cluster, including those of internal topics."),
    PARTITIONS_LEADERLESS(
            Type.GAUGE, "Partitions in the cluster for which this node knows no live leader. Aggregate with max."),
    PARTITIONS_UNDER_REPLICATED(
            Type.GAUGE,
            "Partitions led by this broker with a replica that is unreachable or seconds behind. Aggregate with sum."),
    PARTITIONS_REASSIGNING(Type.GAUGE, "Partitions in the cluster that are being moved. Aggregate with max."),
    REPLICAS(Type.GAUGE, "Partition replicas on this broker that are leader, follower, candidate or halted.", "role"),
    REPLICA_HALTS(Type.COUNTER, "Halts of replicas on this node, including those from which they have recovered."),
    REPLICA_REBUILDS(Type.COUNTER, "Halted or lost replicas that this broker has begun to rebuild from their peers."),
    RAFT_ELECTIONS(Type.COUNTER, "Elections that replicas on this node won or lost as candidates.", "result"),
    RAFT_MAINTENANCE_RUNS(Type.COUNTER, "Runs of a replica's periodic work, such as timeouts and retention."),
    RAFT_DEFERRED_APPENDS(Type.COUNTER, "Small appends that leaders sent to a follower later than to a majority."),
    RAFT_DEFERRED_BATCHES(
            Type.COUNTER, "Batches of deferred appends, sent because of time, size, late_commit or urgent.", "reason"),
    PEER_CONNECTIONS_LOST(Type.COUNTER, "Raft connections to other nodes that broke."),
    PEER_SENT_BYTES(Type.COUNTER, "Bytes of Raft messages sent to other nodes."),
    PEER_SHARED_BYTES(Type.COUNTER, "The sent bytes that needed no copy, since one was made for another follower."),
    PEER_RELAYED_BYTES(Type.COUNTER, "Bytes of Raft connections passed on for the detours of other nodes."),
    PEER_HANDOFFS(Type.COUNTER, "Sends on a Raft data connection from another thread, as when `raft.loops` differs."),
    PEER_MESSAGES_DROPPED(Type.COUNTER, "Raft messages that could not be sent. Raft repeats them.", "reason"),

    GROUPS(Type.GAUGE, "Consumer groups that this broker coordinates: empty, rebalancing or stable.", "state"),
    GROUP_LAG_RECORDS(
            Type.GAUGE,
            "Records after the committed offsets, for groups that this broker coordinates.",
            "group",
            "topic"),
    GROUP_LAG_UNKNOWN_OFFSETS(Type.GAUGE, "Committed offsets left out of the lag because the log end is not known."),
    QUEUE_BACKLOG_RECORDS(
            Type.GAUGE,
            "Unfinished records of a queue, delivered or not, in the partitions that this broker leads.",
            "group",
            "topic"),
    QUEUE_PENDING_RECORDS(
            Type.GAUGE,
            "The part of that backlog that is locked, delayed, blocked or dead_lettering.",
            "group",
            "topic",
            "state"),
    QUEUE_OLDEST_AGE_SECONDS(Type.GAUGE, "Age of the oldest record of that backlog; 0 without one.", "group", "topic"),
    QUEUE_RECORDS(
            Type.COUNTER,
            "Records that were accepted, dead_lettered, dropped, expired or redelivered under this broker's leadership.",
            "group",
            "topic",
            "outcome"),
    QUEUE_LOST_DEAD_LETTERS(
            Type.GAUGE,
            "Records ever deleted from the partitions that this broker leads while they awaited their dead letter."),
    QUEUE_STALLED_PARTITIONS(
            Type.GAUGE, "Partitions of queues that this broker leads and that cannot deliver or dead-letter records."),

    TRANSACTIONS_ENDED(
            Type.COUNTER,
            "Transactions that this broker ended as coordinator: committed, aborted, timed_out or aborted_by_operator.",
            "outcome"),
    TRANSACTIONS_OPEN(Type.GAUGE, "Open transactions that this broker coordinates."),
    TRANSACTIONS_COMPLETING(Type.GAUGE, "Ended transactions whose markers are not yet confirmed in all partitions."),
    TRANSACTION_OLDEST_OPEN_SECONDS(
            Type.GAUGE, "Age of the oldest open transaction, which holds back read_committed consumers; 0 if none."),

    LOG_FSYNC_DURATION_SECONDS(Type.HISTOGRAM, "Time to write and fsync one journal frame.", "directory"),
    LOG_JOURNAL_WRITTEN_BYTES(Type.COUNTER, "Bytes written to the journal.", "directory"),
    LOG_JOURNAL_FRAMES(
            Type.COUNTER,
            "Frames written to each journal of a directory, with one fsync each.",
            "directory",
            "journal"),
    LOG_COPIED_BYTES(
            Type.COUNTER, "Bytes that new or lagging replicas copied to segments, bypassing the journal.", "directory"),
    LOG_DIRECT_IO_BYTES(
            Type.COUNTER,
            "Bytes that followers wrote to segments with direct I/O, bypassing the page cache.",
            "directory"),
    LOG_QUEUED_BYTES(Type.GAUGE, "Bytes submitted to the journal and not yet durable.", "directory"),
    LOG_SIZE_BYTES(Type.GAUGE, "Size of the segments and compacted files of this broker's replicas.", "topic"),
    LOG_CORRUPT_RANGES(Type.GAUGE, "Unreadable ranges of entries that await repair from a peer."),
    LOG_REPAIRED_RANGES(Type.COUNTER, "Corrupt ranges repaired from peers."),
    BACKGROUND_WORK_SECONDS(
            Type.COUNTER,
            "Time that catch-up, compaction, scrubbing, checkpoints and backups ran within their share (`paced`), ran regardless of it (`urgent`), or waited for writes (`yielded`).",
            "task",
            "state"),
    LOG_CLEANER_PASSES(Type.COUNTER, "Compaction passes completed."),
    LOG_CLEANER_BYTES(
            Type.COUNTER, "Bytes that compaction has read, written, or copied from other brokers.", "operation"),
    LOG_CLEANER_BACKLOG_OFFSETS(Type.GAUGE, "Offsets of this broker's replicas that are due for compaction."),
    LOG_CLEANER_FAILED_REPLICAS(Type.GAUGE, "Replicas whose last compaction attempt failed. The broker retries them."),
    OBJECT_STORE_REQUESTS(Type.COUNTER, "Requests to the object store."),
    OBJECT_STORE_ERRORS(Type.COUNTER, "Requests to the object store that failed or timed out."),
    OBJECT_STORE_BYTES(Type.COUNTER, "Bytes read from or written to the object store.", "operation"),
    OBJECT_STORE_UNAVAILABLE(
            Type.GAUGE, "1 while tiered topics or backups need the object store and this node cannot use it."),
    TIERED_REMOTE_BYTES(
            Type.GAUGE, "Size of the segments in the object store, for the partitions that this broker leads."),
    TIERED_UPLOAD_LAG_BYTES(Type.GAUGE, "Size of the closed segments that this broker has yet to upload."),
    TIERED_UPLOAD_LAG_SECONDS(
            Type.GAUGE, "The longest time that a closed segment has been waiting for this broker to upload it."),
    TIERED_CORRUPT_REPLICAS(Type.GAUGE, "Partitions in which a read or the scrub has found tiered records lost."),
    BACKUP_AGE_SECONDS(
            Type.GAUGE, "Time since the consistent cut of the cluster's newest backup. +Inf if it has none."),
    BACKUP_FAILED(Type.GAUGE, "1 if the last backup or a restore of the cluster has failed."),
    BACKUPS_CORRUPT(
            Type.GAUGE, "Backups of the cluster that have lost objects, so that they cannot be restored in full."),
    BACKUP_UNPROTECTED(
            Type.GAUGE,
            "1 if the newest backup is locked for less than the bucket's default retention, or its locks cannot be read."),
    BACKUP_OVERDUE(Type.GAUGE, "1 if no backup has completed for twice backup.interval.ms plus five minutes."),
    MIRROR_PARTITIONS(
            Type.GAUGE,
            "Partitions of mirror topics that are copying, waiting, stopped or not_running, and promoted ones that are source_written.",
            "state"),
    MIRROR_INCOMPLETE_TOPICS(
            Type.GAUGE, "Mirror topics with an option or a group's position that could not be copied."),
    MIRROR_DIVERGED_TOPICS(
            Type.GAUGE,
            "Mirror topics in which a verification or promotion has found other records than at the source."),
    MIRROR_LAG_OFFSETS(
            Type.GAUGE,
            "Offsets by which a mirror topic was behind its source at the last report. The same on all brokers.",
            "topic"),
    MIRROR_REPORT_AGE_SECONDS(Type.GAUGE, "Time since a mirror process last reported on the topic.", "topic"),
    CLOCK_SKEW_SECONDS(
            Type.GAUGE, "How far the system clock is ahead of the majority of the nodes; negative if it is behind."),
    CLOCK_JUMP_SECONDS(Type.GAUGE, "A jump of the majority's clocks that expiry does not follow yet, or 0."),
    RETENTION_PAUSED(
            Type.GAUGE,
            "1 while retention waits for the controller to confirm the topic options, or for a majority's time."),
    LIMIT_USED(Type.GAUGE, "Use of a limited resource, in bytes or as a count, as in balsa cluster limits.", "limit"),
    LIMIT_MAX(Type.GAUGE, "The limit of a resource, in the same unit.", "limit"),
    LIMIT_LEVEL(
            Type.GAUGE,
            "0 if a limit needs no attention, 1 from 80 % of it or of a fair share, and 2 while it rejects new clients.",
            "limit"),
    LIMIT_REJECTIONS(Type.COUNTER, "Requests and connections that a limit has rejected.", "limit"),
    LIMIT_EVICTIONS(Type.COUNTER, "Calls and connections that were closed to make room for other clients.", "limit"),
    LIMIT_LARGEST_HOLDER_USED(
            Type.GAUGE,
            "Use by the principal or address that holds the most. Present while that is at least a tenth of the limit, or near its fair share.",
            "limit",
            "holder"),
    CERTIFICATE_REMAINING_SECONDS(
            Type.GAUGE,
            "Time until the first of this node's certificates, or a CA that it needs, expires. +Inf without TLS."),
    DEPLOYMENT_PROBLEMS(
            Type.GAUGE,
            "Problems and warnings of balsa cluster health about racks, advertised addresses and this node's certificates.",
            "kind"),
    SLOW(Type.GAUGE, "1 while this broker leaves its leaderships to others, because its disk or event loops are slow."),
    OVERLOADED(Type.GAUGE, "1 while this broker has not kept up with its work for about 10 s or longer."),
    DISK_FULL_IN_SECONDS(
            Type.GAUGE,
            "Time until a data directory is full at the rate of the last half hour. +Inf if none is filling up."),
    DISK_STATE(Type.GAUGE, "1 for the current state: open, congested, read_only or failed.", "directory", "state"),
    DISK_AVAILABLE_BYTES(Type.GAUGE, "Free space in the file system of a data directory.", "directory"),
    DISK_SIZE_BYTES(Type.GAUGE, "Size of the file system of a data directory.", "directory");

    /** The label value under which topics and groups beyond the configured limits are summed. */
    public static final String OTHER = "__other";

    public enum Type {
        COUNTER,
        GAUGE,
        HISTOGRAM,
        INFO
    }

    private final Type type;
    private final String help;

    @SuppressWarnings("ImmutableEnumChecker") // From List.of.
    private final List<String> labels;

    Metric(Type type, String help, String... labels) {
        this.type = type;
        this.help = help;
        this.labels = List.of(labels);
    }

    public Type type() {
        return type;
    }

    public String help() {
        return help;
    }

    public List<String> labels() {
        return labels;
    }

    /** The name in Prometheus. */
    public String exposedName() {
        return switch (type) {
            case COUNTER -> baseName() + "_total";
            case INFO -> baseName() + "_info";
            case GAUGE, HISTOGRAM -> baseName();
        };
    }

    /** The name without the suffix that the Prometheus client adds. */
    public String baseName() {
        return "balsa_" + name().toLowerCase(Locale.ROOT);
    }

    public String[] labelNames() {
        return labels.toArray(String[]::new);
    }
}
