package dev.balsa.broker.config;

import static dev.balsa.broker.config.OptionDefinition.NO_EFFECT;
import static dev.balsa.broker.config.ValueType.BOOLEAN;
import static dev.balsa.broker.config.ValueType.RATIO;
import static dev.balsa.broker.config.ValueType.atLeast;
import static dev.balsa.broker.config.ValueType.choice;
import static dev.balsa.broker.config.ValueType.intAtLeast;
import static dev.balsa.broker.config.ValueType.matching;
import static dev.balsa.broker.config.ValueType.number;

import dev.balsa.broker.config.ValueType.Kind;
import java.util.Objects;
import java.util.SortedMap;
import java.util.stream.Stream;

/** The options of a topic: those of Kafka 4.4, with their names, types and ranges. */
public enum TopicOption {
    RETENTION_MS(
            "retention.ms",
            atLeast(-1),
            "604800000",
            "log.retention.ms",
            "Age, by append time, after which records are deleted; -1 for no limit."),
    RETENTION_BYTES(
            "retention.bytes",
            atLeast(Long.MIN_VALUE).inBytes(),
            "-1",
            "log.retention.bytes",
            "Partition size above which the oldest segments are deleted; negative for no limit."),
    SEGMENT_BYTES(
            "segment.bytes",
            intAtLeast(1 << 20).inBytes(),
            "134217728",
            "log.segment.bytes",
            "Size at which a segment is rolled. A lower retention.bytes rolls it at half of that, but at 1 MiB or more."),
    SEGMENT_MS(
            "segment.ms",
            atLeast(1),
            "604800000",
            "log.roll.ms",
            "Age of its oldest record at which a segment is rolled. For a tiered topic, the default is an hour unless brokers set one."),
    MAX_MESSAGE_BYTES(
            "max.message.bytes",
            intAtLeast(0).inBytes(),
            "1048576",
            "message.max.bytes",
            "Largest record batch, after compression."),
    MESSAGE_TIMESTAMP_TYPE(
            "message.timestamp.type",
            choice("CreateTime", "LogAppendTime"),
            "CreateTime",
            "log.message.timestamp.type",
            "Whether records keep the producer's timestamp or get the leader's append time."),
    MESSAGE_TIMESTAMP_AFTER_MAX_MS(
            "message.timestamp.after.max.ms",
            atLeast(0),
            "3600000",
            "log.message.timestamp.after.max.ms",
            "How far a CreateTime timestamp may be ahead of the cluster's time."),
    MESSAGE_TIMESTAMP_BEFORE_MAX_MS(
            "message.timestamp.before.max.ms",
            atLeast(0),
            "9223372036854775807",
            "log.message.timestamp.before.max.ms",
            "How far a CreateTime timestamp may be behind the cluster's time."),
    CLEANUP_POLICY(
            "cleanup.policy",
            matching(
                    Kind.LIST,
                    "delete, compact, both separated by a comma, or empty",
                    "|delete|compact|delete,compact|compact,delete"),
            "delete",
            "log.cleanup.policy",
            "Whether retention deletes old records, and whether compaction removes superseded ones."),
    DELETE_RETENTION_MS(
            "delete.retention.ms",
            atLeast(0),
            "86400000",
            "log.cleaner.delete.retention.ms",
            "How long a tombstone stays after compaction has removed the values of its key."),
    MIN_COMPACTION_LAG_MS(
            "min.compaction.lag.ms",
            atLeast(0),
            "0",
            "log.cleaner.min.compaction.lag.ms",
            "Age below which a record is not compacted."),
    MAX_COMPACTION_LAG_MS(
            "max.compaction.lag.ms",
            atLeast(1),
            "9223372036854775807",
            "log.cleaner.max.compaction.lag.ms",
            "Age at which a record is compacted regardless of the dirty ratio, also on an idle partition."),
    MIN_CLEANABLE_DIRTY_RATIO(
            "min.cleanable.dirty.ratio",
            RATIO,
            "0.5",
            "log.cleaner.min.cleanable.ratio",
            "Share of a partition's bytes that must be ready for compaction before it starts."),
    COMPRESSION_TYPE(
            "compression.type",
            choice("producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"),
            "producer",
            "compression.type",
            "Codec of stored batches. Unless it is producer, the leader recompresses a batch that has another codec."),
    COMPRESSION_GZIP_LEVEL(
            "compression.gzip.level",
            matching(Kind.INT, "1 to 9, or -1", "[1-9]|-1"),
            "-1",
            "compression.gzip.level",
            "Level at which the leader compresses with gzip; -1 for the default of zlib."),
    COMPRESSION_LZ4_LEVEL(
            "compression.lz4.level",
            number(1, 17),
            "9",
            "compression.lz4.level",
            "Level at which the leader compresses with lz4."),
    COMPRESSION_ZSTD_LEVEL(
            "compression.zstd.level",
            number(-131_072, 22),
            "3",
            "compression.zstd.level",
            "Level at which the leader compresses with zstd."),
    MAX_DECOMPRESSED_MESSAGE_BYTES(
            "max.decompressed.message.bytes",
            number(1, Integer.MAX_VALUE - 8).inBytes(),
            "2147483639",
            "max.decompressed.message.bytes",
            "Largest record in a compressed batch that a producer may send, after decompression."),
    LEADER_REPLICATION_THROTTLED_REPLICAS(
            "leader.replication.throttled.replicas",
            Shared.REPLICAS,
            "",
            "",
            "Partitions whose reassignments the broker option leader.replication.throttled.rate limits."),
    FOLLOWER_REPLICATION_THROTTLED_REPLICAS(
            "follower.replication.throttled.replicas",
            Shared.REPLICAS,
            "",
            "",
            "Partitions whose reassignments the broker option follower.replication.throttled.rate limits."),
    MIN_INSYNC_REPLICAS(
            "min.insync.replicas",
            intAtLeast(1),
            "1",
            "min.insync.replicas",
            NO_EFFECT
                    + "acks=all always waits for a majority of the replicas. A value that asks for more is rejected."),
    UNCLEAN_LEADER_ELECTION_ENABLE(
            "unclean.leader.election.enable",
            BOOLEAN,
            "false",
            "unclean.leader.election.enable",
            NO_EFFECT + "a partition without a majority stays offline until an operator runs `balsa cluster recover`."),
    FLUSH_MESSAGES("flush.messages", atLeast(1), "9223372036854775807", "log.flush.interval.messages", Shared.FLUSH),
    FLUSH_MS("flush.ms", atLeast(0), "9223372036854775807", "log.flush.interval.ms", Shared.FLUSH),
    FILE_DELETE_DELAY_MS("file.delete.delay.ms", atLeast(0), "60000", "log.segment.delete.delay.ms", Shared.FILES),
    INDEX_INTERVAL_BYTES("index.interval.bytes", intAtLeast(0), "4096", "log.index.interval.bytes", Shared.FILES),
    PREALLOCATE("preallocate", BOOLEAN, "false", "log.preallocate", Shared.FILES),
    SEGMENT_INDEX_BYTES("segment.index.bytes", intAtLeast(4), "10485760", "log.index.size.max.bytes", Shared.FILES),
    SEGMENT_JITTER_MS("segment.jitter.ms", atLeast(0), "0", "log.roll.jitter.ms", Shared.FILES),
    REMOTE_STORAGE_ENABLE(
            "remote.storage.enable",
            BOOLEAN,
            "false",
            "",
            "Whether closed segments are uploaded to the object store. Needs object.store.url, and excludes compaction."),
    REMOTE_LOG_COPY_DISABLE(
            "remote.log.copy.disable",
            BOOLEAN,
            "false",
            "",
            "Stops the uploads and the local retention of a tiered topic. Its remote records stay readable."),
    REMOTE_LOG_DELETE_ON_DISABLE(
            "remote.log.delete.on.disable",
            BOOLEAN,
            "false",
            "",
            "Allows remote.storage.enable to be turned off, which deletes the records that are no longer local."),
    REMOTE_COPY_LAG_MS("remote.copy.lag.ms", atLeast(-1), "0", "log.remote.copy.lag.ms", Shared.TIERED),
    REMOTE_COPY_LAG_BYTES(
            "remote.copy.lag.bytes", atLeast(-1).inBytes(), "-1", "log.remote.copy.lag.bytes", Shared.TIERED),
    LOCAL_RETENTION_MS(
            "local.retention.ms",
            atLeast(-2),
            "-2",
            "log.local.retention.ms",
            "Age after which brokers delete their copies of uploaded segments; -1 for no limit, -2 for retention.ms."),
    LOCAL_RETENTION_BYTES(
            "local.retention.bytes",
            atLeast(-2).inBytes(),
            "-2",
            "log.local.retention.bytes",
            "Replica size above which brokers delete their copies of uploaded segments; -1 for no limit, -2 for retention.bytes."),
    ERRORS_DEADLETTERQUEUE_GROUP_ENABLE(
            "errors.deadletterqueue.group.enable",
            BOOLEAN,
            "false",
            "",
            "Marks a topic with dead letters, to which a broker default of compaction does not apply. It is set when a group chooses the topic, and stays until it is reset. An explicit false prevents that choice.");

    /** By name. */
    public static final SortedMap<String, OptionDefinition> ALL =
            OptionDefinition.byName(Stream.of(values()).map(TopicOption::definition));

    private static final class Shared {
        static final String FLUSH = NO_EFFECT + "every acknowledged write is already on disk.";
        static final String FILES = NO_EFFECT + "it tunes the files of Kafka.";
        static final String TIERED = NO_EFFECT + "a segment is uploaded as soon as it is closed.";
        static final ValueType REPLICAS = matching(
                Kind.LIST, "PARTITION:BROKER, separated by commas, or *", "[*]|(?:(?:[0-9]++:[0-9]++)?+(?:,|$))*+");
    }

    @SuppressWarnings("ImmutableEnumChecker") // The parsers have no state.
    private final OptionDefinition definition;

    private final String brokerKey;

    TopicOption(String key, ValueType type, String defaultText, String brokerKey, String doc) {
        this.definition = new OptionDefinition(key, type, defaultText, doc);
        this.brokerKey = brokerKey;
    }

    public OptionDefinition definition() {
        return definition;
    }

    /** Returns the option name, such as {@code retention.ms}. */
    public String key() {
        return definition.name();
    }

    /** Returns the value that applies if neither the topic nor the brokers set one. */
    public String defaultText() {
        return Objects.requireNonNull(definition.defaultText());
    }

    /** Returns the name of the broker option that sets the default, or an empty string if there is none. */
    public String brokerKey() {
        return brokerKey;
    }
}
