package dev.balsa.broker.config;

import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.config.ConfigType;
import dev.balsa.common.net.Endpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Defines the options of the configuration file that the core reads, except for TLS and named listeners. */
public final class BrokerKeys {
    /** Filled while the constants are initialized. */
    private static final List<ConfigKey<?>> DECLARED = new ArrayList<>();

    public static final ConfigKey<Optional<Integer>> NODE_ID = key(
            "node.id",
            ConfigType.optional(ConfigType.intAtLeast(0)).as(ConfigType.Kind.INT),
            "",
            "Id of this node, unique in the cluster. Required while the data directory is empty; later compared with the stored id.");
    public static final ConfigKey<Optional<String>> CLUSTER_ID = key(
            "cluster.id",
            ConfigType.optional(ConfigType.text(64)),
            "",
            "Id of an existing cluster, as balsa cluster status shows it. If set, the node joins no other cluster and never creates one.");
    public static final ConfigKey<List<ProcessRole>> PROCESS_ROLES = key(
            "process.roles",
            ConfigType.list(ConfigType.choice(ProcessRole.class)),
            "",
            "Roles of this process: controller, broker or both. If empty, it is a broker, and also a "
                    + "controller if node.id is in controller.quorum.voters.");
    public static final ConfigKey<String> LOG_DIR =
            key("log.dir", ConfigType.text(4_096), "", "The data directory. An empty one is formatted at start.");
    public static final ConfigKey<List<String>> LOG_DIRS = key(
            "log.dirs",
            ConfigType.list(ConfigType.text(4_096)),
            "",
            "Data directories that were formatted together, each with its journal. Either this or log.dir must be set.");
    public static final ConfigKey<Optional<Endpoint>> LISTENER = key(
            "listener",
            ConfigType.optional(ConfigType.endpoint()),
            "127.0.0.1:9092",
            "Address to listen on for gRPC clients. Defines the listener GRPC.");
    public static final ConfigKey<Optional<Endpoint>> ADVERTISED_LISTENER = key(
            "advertised.listener",
            ConfigType.optional(ConfigType.endpoint()),
            "",
            "Address advertised to clients. Defaults to listener.");
    public static final ConfigKey<Endpoint> PEER_LISTENER = key(
            "peer.listener",
            ConfigType.endpoint(),
            "127.0.0.1:9192",
            "Address to listen on for connections from other brokers.");
    public static final ConfigKey<Optional<Endpoint>> ADVERTISED_PEER_LISTENER = key(
            "advertised.peer.listener",
            ConfigType.optional(ConfigType.endpoint()),
            "",
            "Address advertised to other brokers. Defaults to peer.listener.");
    public static final ConfigKey<Optional<Endpoint>> KAFKA_LISTENER = key(
            "kafka.listener",
            ConfigType.optional(ConfigType.endpoint()),
            "",
            "Address to listen on for Kafka clients. Defines the listener KAFKA. Set it on every broker or on none. balsa up sets it to the client"
                    + " port plus 300.");
    public static final ConfigKey<Optional<Endpoint>> ADVERTISED_KAFKA_LISTENER = key(
            "advertised.kafka.listener",
            ConfigType.optional(ConfigType.endpoint()),
            "",
            "Address advertised to Kafka clients. Defaults to kafka.listener, with the host of advertised.listener in place of a wildcard.");
    public static final ConfigKey<Optional<Endpoint>> HTTP_LISTENER = key(
            "http.listener",
            ConfigType.optional(ConfigType.endpoint()),
            "",
            "Address to listen on for HTTP: the API, the web console, /metrics, /healthz and /readyz. If empty, no"
                    + " metrics are collected. balsa up sets it to the client port plus 200.");
    public static final ConfigKey<List<String>> HTTP_ALLOWED_HOSTS = key(
            "http.allowed.hosts",
            ConfigType.list(ConfigType.text(253)),
            "",
            "Host names, without ports, under which the console and the API are served. IP addresses, localhost and the"
                    + " hosts of this node's listeners are always allowed.");
    public static final ConfigKey<List<String>> HTTP_ALLOWED_ORIGINS = key(
            "http.allowed.origins",
            ConfigType.list(ConfigType.ofText("origins such as https://app.example.com", WebOrigin::normalize)),
            "",
            "The origins of web pages that may call the HTTP API (CORS). Empty allows none, and there is no wildcard."
                    + " A page must send its own Authorization header.");
    public static final ConfigKey<Integer> METRICS_MAX_TOPICS = key(
            "metrics.max.topics",
            ConfigType.number(0, 20_000),
            "500",
            "Number of topics with their own time series. The others are summed under the topic __other.");
    public static final ConfigKey<Integer> METRICS_MAX_GROUPS = key(
            "metrics.max.groups",
            ConfigType.number(0, 20_000),
            "500",
            "Number of consumer lag time series, one per group and topic, largest lag first. The others are summed"
                    + " under the group __other. Also the number of queues with their own time series.");
    public static final ConfigKey<List<String>> QUORUM_VOTERS = key(
            "controller.quorum.voters",
            ConfigType.list(ConfigType.text(300)),
            "",
            "The controllers as id@host:port of their peer listeners. Required while the data directory is empty, and the same on every node of a new cluster. Later it only helps to find the cluster.");
    public static final ConfigKey<Integer> ROLLBACK_CHECK_TIMEOUT_MS = key(
            "rollback.check.timeout.ms",
            ConfigType.number(0, Integer.MAX_VALUE),
            "3000",
            "How long a starting node retries unreachable peers, which may know that its data directory is an older copy.");
    public static final ConfigKey<Integer> CLOCK_JUMP_GRACE_MS = key(
            "clock.jump.grace.ms",
            ConfigType.number(0, Integer.MAX_VALUE),
            "3600000",
            "How long expiry ignores a jump of a majority of the clocks, or a longer downtime of the whole cluster, so that a wrong clock can be corrected before it deletes data.");
    public static final ConfigKey<String> RACK = key(
            "broker.rack",
            ConfigType.text(128),
            "",
            "Rack or availability zone of this broker. The replicas of a partition are spread over as many racks as possible.");
    public static final String RACK_AWARE_SELECTOR = "org.apache.kafka.common.replica.RackAwareReplicaSelector";
    public static final ConfigKey<String> REPLICA_SELECTOR_CLASS = key(
            "replica.selector.class",
            ConfigType.text(255),
            RACK_AWARE_SELECTOR,
            "With the default, a leader refers a consumer to a follower whose broker.rack equals its client.rack. With any other value, or an empty one, it refers none. No class is loaded.");
    public static final ConfigKey<Boolean> AUTO_LEADER_REBALANCE_ENABLE = key(
            "auto.leader.rebalance.enable",
            ConfigType.flag(),
            "true",
            "Makes this broker hand the leadership of a partition back to its preferred leader, the first of its replicas.");
    public static final ConfigKey<Integer> LEADER_REBALANCE_DELAY_MS = key(
            "leader.rebalance.delay.ms",
            ConfigType.number(0, 86_400_000),
            "20000",
            "A preferred leader takes over after it has been a healthy follower for 1 to 1.5 times this long.");
    public static final ConfigKey<Integer> NUM_PARTITIONS =
            key("num.partitions", ConfigType.number(1, 10_000), "1", "Default number of partitions for a new topic.");
    public static final ConfigKey<Integer> DEFAULT_REPLICATION_FACTOR = key(
            "default.replication.factor",
            ConfigType.number(0, 7),
            "0",
            "Default replication factor for a new topic. 0 means 3, or the number of brokers if that is lower.");
    public static final ConfigKey<Boolean> AUTO_CREATE_TOPICS_ENABLE = key(
            "auto.create.topics.enable",
            ConfigType.flag(),
            "false",
            "Lets producers create unknown topics, with the default partitions and replication factor. balsa up sets it"
                    + " to true.");
    public static final ConfigKey<Integer> MESSAGE_MAX_BYTES = key(
            "message.max.bytes",
            ConfigType.bytes(1_024, Integer.MAX_VALUE),
            "1MiB",
            "Largest record batch a producer may send, after compression, unless the topic sets max.message.bytes.");
    public static final ConfigKey<Integer> JOURNAL_COUNT = key(
            "journal.count",
            ConfigType.number(0, 64),
            "0",
            "Number of journals in each data directory, each with its own files and threads. 0 means one per event"
                    + " loop, divided among the directories, but at most 8 per directory, 1/32 of its volume, and one"
                    + " per 128 MiB of heap. Journals are added at startup if they fit into half of the free space, and"
                    + " are never removed. A replica stays in its journal. `balsa up` sets 1 unless it is given another"
                    + " journal option.");
    public static final ConfigKey<Integer> JOURNAL_FILE_BYTES = key(
            "journal.file.bytes",
            ConfigType.bytes(1 << 20, 1 << 30),
            "32MiB",
            "Size of each journal file. Files are preallocated with zeros. A larger batch gets a file of its own size, which is slower.");
    public static final ConfigKey<Integer> JOURNAL_FILES = key(
            "journal.files",
            ConfigType.number(3, 1_024),
            "16",
            "Number of files of each journal, which are reused in rotation.");
    public static final ConfigKey<Boolean> JOURNAL_PREALLOCATE = key(
            "journal.preallocate",
            ConfigType.flag(),
            "true",
            "Create all journal files at startup. If false, the journal starts with one file and grows as data is written:"
                    + " durability is the same, but a broker whose disk fills up first may stop instead of becoming"
                    + " read-only. `balsa up` sets false unless it is given another journal option.");
    public static final ConfigKey<Integer> REPLICA_COPY_MIN_LAG_BYTES = key(
            "replica.copy.min.lag.bytes",
            ConfigType.bytes(0, 1 << 30),
            "16MiB",
            "A replica that lacks about this much committed data copies it straight to its segments, bypassing the"
                    + " journal. 0 sends everything through the journal.");

    public static final ConfigKey<Integer> RETENTION_CHECK_INTERVAL_MS = key(
            "log.retention.check.interval.ms",
            ConfigType.number(50, 3_600_000),
            "10000",
            "Interval at which a partition leader checks whether retention or compaction is due.");
    public static final ConfigKey<Integer> CLEANER_BUFFER_BYTES = key(
            "log.cleaner.dedupe.buffer.size",
            ConfigType.bytes(1 << 10, 1 << 30),
            "128MiB",
            "Heap for the keys of one compaction pass, about 20 bytes each; at most a quarter of the heap is used. "
                    + "A partition with more new keys takes several passes.");
    public static final ConfigKey<Integer> CLEANER_QUEUE_STATE_BYTES = key(
            "log.cleaner.queue.state.bytes",
            ConfigType.bytes(0, Integer.MAX_VALUE),
            "0",
            "Superseded queue state that a partition keeps in its segments before the cleaner removes it. 0 means four "
                    + "times the size of its records, at most retention.bytes and at least 4 MiB.");
    public static final ConfigKey<Integer> CLEANER_BYTES_PER_SECOND = key(
            "log.cleaner.io.max.bytes.per.second",
            ConfigType.bytes(1 << 10, Integer.MAX_VALUE),
            "512MiB",
            "Limit on the bytes that compaction reads, writes and copies from other brokers, over all partitions.");
    public static final ConfigKey<Integer> METADATA_SEGMENT_BYTES = key(
            "metadata.log.segment.bytes",
            ConfigType.bytes(4 << 10, 1 << 30),
            "4MiB",
            "Size at which a metadata log segment rolls. The active controller's value applies.");
    public static final ConfigKey<Integer> METADATA_RETENTION_BYTES = key(
            "metadata.max.retention.bytes",
            ConfigType.bytes(4 << 10, 1 << 30),
            "16MiB",
            "Amount of the metadata log, and of each partition of the internal topics, to retain. A broker that lags further receives a snapshot.");
    public static final ConfigKey<Integer> GROUP_TOPIC_PARTITIONS = key(
            "offsets.topic.num.partitions",
            ConfigType.number(1, 1_000),
            "16",
            "Number of partitions of the internal consumer group topic. Cannot be changed once the " + "topic exists.");
    public static final ConfigKey<Integer> GROUP_TOPIC_REPLICATION_FACTOR = key(
            "offsets.topic.replication.factor",
            ConfigType.number(0, 7),
            "0",
            "Replication factor of the internal group and transaction topics. 0 means one replica per broker,"
                    + " growing with the cluster up to 3.");
    public static final ConfigKey<Integer> GROUP_MIN_SESSION_TIMEOUT_MS = key(
            "group.min.session.timeout.ms",
            ConfigType.number(100, 3_600_000),
            "6000",
            "Minimum session timeout that a consumer may request.");
    public static final ConfigKey<Integer> GROUP_MAX_SESSION_TIMEOUT_MS = key(
            "group.max.session.timeout.ms",
            ConfigType.number(100, 86_400_000),
            "1800000",
            "Maximum session timeout that a consumer may request.");
    public static final ConfigKey<Integer> GROUP_CONSUMER_SESSION_TIMEOUT_MS = key(
            "group.consumer.session.timeout.ms",
            ConfigType.number(100, 86_400_000),
            "45000",
            GroupOptions.SESSION_TIMEOUT_MS.doc());
    public static final ConfigKey<Integer> GROUP_CONSUMER_HEARTBEAT_INTERVAL_MS = key(
            "group.consumer.heartbeat.interval.ms",
            ConfigType.number(1, 86_400_000),
            "3000",
            GroupOptions.HEARTBEAT_INTERVAL_MS.doc());
    public static final ConfigKey<String> GROUP_CONSUMER_MIGRATION_POLICY = key(
            "group.consumer.migration.policy",
            ConfigType.choice(List.of("bidirectional", "upgrade", "downgrade", "disabled")),
            "bidirectional",
            "Whether a running group may change from Kafka's classic protocol to server-side assignment (upgrade),"
                    + " and back (downgrade).");
    public static final ConfigKey<Integer> GROUP_MAX_SIZE = key(
            "group.max.size", ConfigType.number(1, 10_000), "2000", "Maximum number of members in a consumer group.");
    public static final ConfigKey<Integer> OFFSETS_RETENTION_MINUTES = key(
            "offsets.retention.minutes",
            ConfigType.number(1, 10_000_000),
            "10080",
            "Time after which the committed offsets of an empty group or an unsubscribed topic expire.");
    public static final ConfigKey<Integer> TRANSACTION_TOPIC_PARTITIONS = key(
            "transaction.state.log.num.partitions",
            ConfigType.number(1, 1_000),
            "16",
            "Number of partitions of the internal transactions topic. Cannot be changed once the topic exists. Its"
                    + " replication factor is offsets.topic.replication.factor.");
    public static final ConfigKey<Integer> TRANSACTION_MAX_TIMEOUT_MS = key(
            "transaction.max.timeout.ms",
            ConfigType.number(1, Integer.MAX_VALUE),
            "900000",
            "Maximum transaction timeout that a producer may request.");
    public static final ConfigKey<Integer> TRANSACTIONAL_ID_EXPIRATION_MS = key(
            "transactional.id.expiration.ms",
            ConfigType.number(1_000, Integer.MAX_VALUE),
            "604800000",
            "Time without a transaction after which a transactional id is removed.");
    public static final ConfigKey<Integer> PRODUCER_ID_EXPIRATION_MS = key(
            "producer.id.expiration.ms",
            ConfigType.number(1_000, Integer.MAX_VALUE),
            "604800000",
            "Time without a write after which a partition forgets an idempotent producer. Keep it above the producers' delivery.timeout.ms, or a retry may be written twice.");
    public static final ConfigKey<Long> STATE_MAX_BYTES = key(
            "state.max.bytes",
            ConfigType.largeBytes(),
            "0",
            "Disk space for idle producers, transactional ids and groups, a third each. 0 means a tenth of the file system of the first data directory, and at least 48 MiB.");
    public static final ConfigKey<Long> STATE_CACHE_BYTES = key(
            "state.cache.bytes",
            ConfigType.largeBytes(),
            "0",
            "Heap for recently used producers, idle transactional ids and empty groups, in the ratio 4:1:2. The others are read from disk. 0 means a ninth of the heap. The cache shrinks when the heap budget runs short.");
    public static final ConfigKey<Integer> MAX_CONNECTIONS = key(
            "max.connections",
            ConfigType.number(1, 1_000_000),
            "4000",
            "Maximum number of client connections, over gRPC and Kafka's protocol together. Each uses up to 50 KiB of heap. A low open file limit lowers it. Set for one listener, it limits that listener in addition.");
    public static final ConfigKey<Integer> MAX_CALLS_PER_CONNECTION = key(
            "max.calls.per.connection",
            ConfigType.number(1, 10_000),
            "256",
            "Maximum number of concurrent calls and streams per client connection.");
    public static final ConfigKey<Integer> RAFT_LOOPS = key(
            "raft.loops",
            ConfigType.number(0, 64),
            "0",
            "Number of Raft event loop threads. 0 means half the cores, at least 1. With fewer than "
                    + "four cores, a single loop also handles network I/O. Replication takes the least CPU time if all "
                    + "brokers have the same number.");
    public static final ConfigKey<Integer> ELECTION_TIMEOUT_MS = key(
            "election.timeout.ms",
            ConfigType.number(200, 60_000),
            "1000",
            "An unresponsive leader is replaced after one to two times this timeout. A crashed leader"
                    + " is replaced sooner.");
    public static final ConfigKey<Integer> HEARTBEAT_INTERVAL_MS = key(
            "broker.heartbeat.interval.ms",
            ConfigType.number(50, 10_000),
            "500",
            "Interval between a broker's heartbeats to the controller.");
    public static final ConfigKey<Integer> SESSION_TIMEOUT_MS = key(
            "broker.session.timeout.ms",
            ConfigType.number(200, 120_000),
            "3000",
            "A broker without a heartbeat for this long is considered down, and gets new partitions "
                    + "only if too few others are alive.");
    public static final ConfigKey<Integer> SHUTDOWN_TIMEOUT_MS = key(
            "shutdown.timeout.ms",
            ConfigType.number(0, 120_000),
            "1000",
            "Time that in-flight calls get to finish at shutdown, after which remaining streams are cancelled.");
    public static final ConfigKey<String> OBJECT_STORE_URL = key(
            "object.store.url",
            ConfigType.ofText("file:/PATH, s3://BUCKET or s3://BUCKET/PREFIX, or empty", StoreUrls::store),
            "",
            "The store for backups and tiered topics. Set the same store on every node. The directory or bucket must exist. S3 credentials come from the AWS SDK's default chain, such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.");
    public static final ConfigKey<String> OBJECT_STORE_S3_ENDPOINT = key(
            "object.store.s3.endpoint",
            ConfigType.ofText("an HTTP or HTTPS URL, or empty", StoreUrls::endpoint),
            "",
            "Address of an S3-compatible server. Defaults to Amazon S3.");
    public static final ConfigKey<String> OBJECT_STORE_S3_REGION = key(
            "object.store.s3.region",
            ConfigType.text(64),
            "",
            "Region of the bucket. Defaults to AWS_REGION, then to us-east-1 with object.store.s3.endpoint, and otherwise to the region of the AWS profile or instance.");
    public static final ConfigKey<Optional<Boolean>> OBJECT_STORE_S3_PATH_STYLE = key(
            "object.store.s3.path.style",
            ConfigType.optional(ConfigType.flag()),
            "",
            "Names the bucket in the path of a request instead of its host. Defaults to true if object.store.s3.endpoint is set.");
    public static final ConfigKey<Integer> OBJECT_STORE_TIMEOUT_MS = key(
            "object.store.timeout.ms",
            ConfigType.number(100, 3_600_000),
            "30000",
            "A request to the object store fails after this long without progress. A download from S3 makes progress with every 64 KiB. A copy and the end of an upload get this time once more per 32 MiB.");
    public static final ConfigKey<Boolean> AUTHORIZATION_ENABLE = key(
            "authorization.enable",
            ConfigType.flag(),
            "false",
            "Denies every request that no ACL allows, unless it comes from one of super.users. Set it on all brokers.");
    public static final ConfigKey<Boolean> AUTHORIZATION_LOG_ONLY = key(
            "authorization.log.only",
            ConfigType.flag(),
            "false",
            "Serves the requests that no ACL allows, and writes them to the audit log. Overrides authorization.enable.");
    public static final ConfigKey<List<String>> SUPER_USERS = key(
            "super.users",
            ConfigType.ofText("User:NAME, separated by semicolons", BrokerKeys::principals)
                    .as(ConfigType.Kind.LIST),
            "",
            "Principals that may do everything, whatever the ACLs say. Set the same list on all brokers.");
    public static final ConfigKey<Boolean> METRICS_ANONYMOUS_ENABLE = key(
            "metrics.anonymous.enable",
            ConfigType.flag(),
            "false",
            "Serves /metrics without credentials although clients need them. Otherwise a scrape must log in and, with authorization, needs DESCRIBE on the cluster. Metrics name topics and groups.");
    public static final ConfigKey<String> BOOTSTRAP_ADMIN_USER = key(
            "bootstrap.admin.user",
            ConfigType.text(255),
            "admin",
            "Name of the administrator that bootstrap.admin.password.file creates. Each name is created only once, even if the user is deleted later.");
    public static final ConfigKey<String> BOOTSTRAP_ADMIN_PASSWORD_FILE = key(
            "bootstrap.admin.password.file",
            ConfigType.text(4_096),
            "",
            "File whose first line is the initial password of bootstrap.admin.user. The active controller creates that user with ACLs that allow everything. Set it on all controllers.");
    public static final ConfigKey<Boolean> FAULT_INJECTION_ENABLE = key(
            "fault.injection.enable",
            ConfigType.flag(),
            "false",
            "Allows any client to inject temporary faults with balsa chaos fault. For testing only.");

    /** All options, in the order of their declaration. */
    static final List<ConfigKey<?>> ALL = List.copyOf(DECLARED);

    private BrokerKeys() {}

    private static <T> ConfigKey<T> key(String name, ConfigType<T> type, String defaultText, String doc) {
        ConfigKey<T> key = new ConfigKey<>(name, type, defaultText, doc);
        DECLARED.add(key);
        return key;
    }

    private static List<String> principals(String text) {
        List<String> principals = Stream.of(text.split(";", -1))
                .map(String::strip)
                .filter(part -> !part.isEmpty())
                .toList();
        for (String principal : principals) {
            if (!principal.startsWith("User:") || principal.contains(",User:") || principal.equals("User:*")) {
                throw new IllegalArgumentException("'" + principal + "' is not one principal");
            }
        }
        return principals;
    }
}
