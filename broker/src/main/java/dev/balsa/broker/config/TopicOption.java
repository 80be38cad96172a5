package dev.balsa.broker.config;

import static dev.balsa.common.config.ConfigKey.NO_EFFECT;
import static dev.balsa.common.config.ConfigType.atLeast;
import static dev.balsa.common.config.ConfigType.decimal;
import static dev.balsa.common.config.ConfigType.flag;
import static dev.balsa.common.config.ConfigType.intAtLeast;
import static dev.balsa.common.config.ConfigType.number;
import static dev.balsa.common.config.ConfigType.oneOf;

import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.config.ConfigType;
import dev.balsa.common.config.ConfigType.Kind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.regex.Pattern;

/** An option of a topic, and the broker option that sets its default. Names, types and ranges are Kafka 4.4's. */
public final class TopicOption<T> {
    /** Filled while the constants are initialized. */
    private static final List<TopicOption<?>> DECLARED = new ArrayList<>();

    private static final String FLUSH = NO_EFFECT + "every acknowledged write is already on disk.";
    private static final String FILES = NO_EFFECT + "it tunes the files of Kafka.";
    private static final String TIERED = NO_EFFECT + "a segment is uploaded as soon as it is closed.";
    private static final ConfigType<Integer> GZIP_LEVEL =
            ConfigType.number(-1, 9).where("1 to 9, or -1", level -> level != 0);
    private static final ConfigType<String> REPLICAS =
            listMatching("PARTITION:BROKER, separated by commas, or *", "[*]|(?:(?:[0-9]++:[0-9]++)?+(?:,|$))*+");

    public static final TopicOption<Long> RETENTION_MS = option(
            "retention.ms",
            atLeast(-1),
            "604800000",
            "log.retention.ms",
            "Age, by append time, after which records are deleted; -1 for no limit.");
    public static final TopicOption<Long> RETENTION_BYTES = option(
            "retention.bytes",
            atLeast(Long.MIN_VALUE).inBytes(),
            "-1",
            "log.retention.bytes",
            "Partition size above which the oldest segments are deleted; negative for no limit.");
    public static final TopicOption<Integer> SEGMENT_BYTES = option(
            "segment.bytes",
            intAtLeast(1 << 20).inBytes(),
            "134217728",
            "log.segment.bytes",
            "Size at which a segment is rolled. A lower retention.bytes rolls it at half of that, but at 1 MiB or more.");
    public static final TopicOption<Long> SEGMENT_MS = option(
            "segment.ms",
            atLeast(1),
            "604800000",
            "log.roll.ms",
            "Age of its oldest record at which a segment is rolled. For a tiered topic, the default is an hour unless brokers set one.");
    public static final TopicOption<Integer> MAX_MESSAGE_BYTES = option(
            "max.message.bytes",
            intAtLeast(0).inBytes(),
            "1048576",
            "message.max.bytes",
            "Largest record batch, after compression.");
    public static final TopicOption<String> MESSAGE_TIMESTAMP_TYPE = option(
            "message.timestamp.type",
            oneOf("CreateTime", "LogAppendTime"),
            "CreateTime",
            "log.message.timestamp.type",
            "Whether records keep the producer's timestamp or get the leader's append time.");
    public static final TopicOption<Long> MESSAGE_TIMESTAMP_AFTER_MAX_MS = option(
            "message.timestamp.after.max.ms",
            atLeast(0),
            "3600000",
            "log.message.timestamp.after.max.ms",
            "How far a CreateTime timestamp may be ahead of the cluster's time.");
    public static final TopicOption<Long> MESSAGE_TIMESTAMP_BEFORE_MAX_MS = option(
            "message.timestamp.before.max.ms",
            atLeast(0),
            "9223372036854775807",
            "log.message.timestamp.before.max.ms",
            "How far a CreateTime timestamp may be behind the cluster's time.");
    public static final TopicOption<String> CLEANUP_POLICY = option(
            "cleanup.policy",
            listMatching(
                    "delete, compact, both separated by a comma, or empty",
                    "|delete|compact|delete,compact|compact,delete"),
            "delete",
            "log.cleanup.policy",
            "Whether retention deletes old records, and whether compaction removes superseded ones.");
    public static final TopicOption<Long> DELETE_RETENTION_MS = option(
            "delete.retention.ms",
            atLeast(0),
            "86400000",
            "log.cleaner.delete.retention.ms",
            "How long a tombstone stays after compaction has removed the values of its key.");
    public static final TopicOption<Long> MIN_COMPACTION_LAG_MS = option(
            "min.compaction.lag.ms",
            atLeast(0),
            "0",
            "log.cleaner.min.compaction.lag.ms",
            "Age below which a record is not compacted.");
    public static final TopicOption<Long> MAX_COMPACTION_LAG_MS = option(
            "max.compaction.lag.ms",
            atLeast(1),
            "9223372036854775807",
            "log.cleaner.max.compaction.lag.ms",
            "Age at which a record is compacted regardless of the dirty ratio, also on an idle partition.");
    public static final TopicOption<Double> MIN_CLEANABLE_DIRTY_RATIO = option(
            "min.cleanable.dirty.ratio",
            decimal().where("0 to 1", ratio -> ratio >= 0 && ratio <= 1),
            "0.5",
            "log.cleaner.min.cleanable.ratio",
            "Share of a partition's bytes that must be ready for compaction before it starts.");
    public static final TopicOption<String> COMPRESSION_TYPE = option(
            "compression.type",
            oneOf("producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"),
            "producer",
            "compression.type",
            "Codec of stored batches. Unless it is producer, the leader recompresses a batch that has another codec.");
    public static final TopicOption<Integer> COMPRESSION_GZIP_LEVEL = option(
            "compression.gzip.level",
            GZIP_LEVEL,
            "-1",
            "compression.gzip.level",
            "Level at which the leader compresses with gzip; -1 for the default of zlib.");
    public static final TopicOption<Integer> COMPRESSION_LZ4_LEVEL = option(
            "compression.lz4.level",
            number(1, 17),
            "9",
            "compression.lz4.level",
            "Level at which the leader compresses with lz4.");
    public static final TopicOption<Integer> COMPRESSION_ZSTD_LEVEL = option(
            "compression.zstd.level",
            number(-131_072, 22),
            "3",
            "compression.zstd.level",
            "Level at which the leader compresses with zstd.");
    public static final TopicOption<Integer> MAX_DECOMPRESSED_MESSAGE_BYTES = option(
            "max.decompressed.message.bytes",
            number(1, Integer.MAX_VALUE - 8).inBytes(),
            "2147483639",
            "max.decompressed.message.bytes",
            "Largest record in a compressed batch that a producer may send, after decompression.");
    public static final TopicOption<String> LEADER_REPLICATION_THROTTLED_REPLICAS = option(
            "leader.replication.throttled.replicas",
            REPLICAS,
            "",
            "",
            "Partitions whose reassignments the broker option leader.replication.throttled.rate limits.");
    public static final TopicOption<String> FOLLOWER_REPLICATION_THROTTLED_REPLICAS = option(
            "follower.replication.throttled.replicas",
            REPLICAS,
            "",
            "",
            "Partitions whose reassignments the broker option follower.replication.throttled.rate limits.");
    public static final TopicOption<Integer> MIN_INSYNC_REPLICAS = option(
            "min.insync.replicas",
            intAtLeast(1),
            "1",
            "min.insync.replicas",
            NO_EFFECT
                    + "acks=all always waits for a majority of the replicas. A value that asks for more is rejected.");
    public static final TopicOption<Boolean> UNCLEAN_LEADER_ELECTION_ENABLE = option(
            "unclean.leader.election.enable",
            flag(),
            "false",
            "unclean.leader.election.enable",
            NO_EFFECT + "a partition without a majority stays offline until an operator runs `balsa cluster recover`.");
    public static final TopicOption<Long> FLUSH_MESSAGES =
            option("flush.messages", atLeast(1), "9223372036854775807", "log.flush.interval.messages", FLUSH);
    public static final TopicOption<Long> FLUSH_MS =
            option("flush.ms", atLeast(0), "9223372036854775807", "log.flush.interval.ms", FLUSH);
    public static final TopicOption<Long> FILE_DELETE_DELAY_MS =
            option("file.delete.delay.ms", atLeast(0), "60000", "log.segment.delete.delay.ms", FILES);
    public static final TopicOption<Integer> INDEX_INTERVAL_BYTES =
            option("index.interval.bytes", intAtLeast(0), "4096", "log.index.interval.bytes", FILES);
    public static final TopicOption<Boolean> PREALLOCATE =
            option("preallocate", flag(), "false", "log.preallocate", FILES);
    public static final TopicOption<Integer> SEGMENT_INDEX_BYTES =
            option("segment.index.bytes", intAtLeast(4), "10485760", "log.index.size.max.bytes", FILES);
    public static final TopicOption<Long> SEGMENT_JITTER_MS =
            option("segment.jitter.ms", atLeast(0), "0", "log.roll.jitter.ms", FILES);
    public static final TopicOption<Boolean> REMOTE_STORAGE_ENABLE = option(
            "remote.storage.enable",
            flag(),
            "false",
            "",
            "Whether closed segments are uploaded to the object store. Needs object.store.url, and excludes compaction.");
    public static final TopicOption<Boolean> REMOTE_LOG_COPY_DISABLE = option(
            "remote.log.copy.disable",
            flag(),
            "false",
            "",
            "Stops the uploads and the local retention of a tiered topic. Its remote records stay readable.");
    public static final TopicOption<Boolean> REMOTE_LOG_DELETE_ON_DISABLE = option(
            "remote.log.delete.on.disable",
            flag(),
            "false",
            "",
            "Allows remote.storage.enable to be turned off, which deletes the records that are no longer local.");
    public static final TopicOption<Long> REMOTE_COPY_LAG_MS =
            option("remote.copy.lag.ms", atLeast(-1), "0", "log.remote.copy.lag.ms", TIERED);
    public static final TopicOption<Long> REMOTE_COPY_LAG_BYTES =
            option("remote.copy.lag.bytes", atLeast(-1).inBytes(), "-1", "log.remote.copy.lag.bytes", TIERED);
    public static final TopicOption<Long> LOCAL_RETENTION_MS = option(
            "local.retention.ms",
            atLeast(-2),
            "-2",
            "log.local.retention.ms",
            "Age after which brokers delete their copies of uploaded segments; -1 for no limit, -2 for retention.ms.");
    public static final TopicOption<Long> LOCAL_RETENTION_BYTES = option(
            "local.retention.bytes",
            atLeast(-2).inBytes(),
            "-2",
            "log.local.retention.bytes",
            "Replica size above which brokers delete their copies of uploaded segments; -1 for no limit, -2 for retention.bytes.");
    public static final TopicOption<Boolean> ERRORS_DEADLETTERQUEUE_GROUP_ENABLE = option(
            "errors.deadletterqueue.group.enable",
            flag(),
            "false",
            "",
            "Marks a topic with dead letters, to which a broker default of compaction does not apply. It is set when a group chooses the topic, and stays until it is reset. An explicit false prevents that choice.");

    /** By name. */
    public static final SortedMap<String, ConfigKey<?>> ALL =
            ConfigKey.byName(DECLARED.stream().map(TopicOption::definition));

    private final ConfigKey<T> definition;
    private final String brokerKey;

    private TopicOption(ConfigKey<T> definition, String brokerKey) {
        this.definition = definition;
        this.brokerKey = brokerKey;
    }

    private static <T> TopicOption<T> option(
            String name, ConfigType<T> type, String defaultText, String brokerKey, String doc) {
        var option = new TopicOption<>(new ConfigKey<>(name, type, defaultText, doc), brokerKey);
        DECLARED.add(option);
        return option;
    }

    /** A list whose value is its text without spaces and repeats. */
    private static ConfigType<String> listMatching(String range, String regex) {
        return ConfigType.ofText(range, text -> String.join(",", ConfigType.elements(text)))
                .where(range, Pattern.compile(regex).asMatchPredicate())
                .as(Kind.LIST);
    }

    /** Returns all options, in the order of their declaration. */
    public static List<TopicOption<?>> values() {
        return Collections.unmodifiableList(DECLARED);
    }

    public ConfigKey<T> definition() {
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
