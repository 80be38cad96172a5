package dev.balsa.broker.server;

import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.access.Enforcement;
import dev.balsa.broker.api.memory.ConnectionBudget;
import dev.balsa.broker.api.memory.HttpBudget;
import dev.balsa.broker.cluster.session.MetadataBarrier;
import dev.balsa.broker.cluster.session.SessionSettings;
import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.config.ConfigException;
import dev.balsa.broker.config.ControllerVoter;
import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.config.ListenerProtocol;
import dev.balsa.broker.config.MigrationPolicy;
import dev.balsa.broker.config.OptionCatalog;
import dev.balsa.broker.config.ProcessRole;
import dev.balsa.broker.controller.ControllerSettings;
import dev.balsa.broker.coordinator.group.decide.GroupSettings;
import dev.balsa.broker.coordinator.transaction.TransactionSettings;
import dev.balsa.broker.coverage.RareBranches;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.HeapBudget;
import dev.balsa.broker.limit.HeapUse;
import dev.balsa.broker.metadata.BrokerCapacity;
import dev.balsa.broker.metadata.FeatureRange;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.TopicDefaults;
import dev.balsa.broker.metadata.TopicDefaultsCache;
import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.compaction.CleanerSettings;
import dev.balsa.broker.partition.produce.PartitionBudgets;
import dev.balsa.broker.partition.retention.TopicPolicies;
import dev.balsa.broker.replication.retention.QueueStateLimit;
import dev.balsa.broker.replication.retention.RetentionDependencies;
import dev.balsa.broker.replication.retention.RetentionPolicy;
import dev.balsa.broker.replication.retention.RetentionSettings;
import dev.balsa.broker.replication.time.ClusterClock;
import dev.balsa.broker.security.BootstrapAdministrator;
import dev.balsa.broker.security.SecuritySettings;
import dev.balsa.broker.security.WrongPortLog;
import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.net.Endpoint;
import dev.balsa.log.JournalCount;
import dev.balsa.log.LogStoreSettings;
import dev.balsa.log.SegmentSettings;
import dev.balsa.proto.internal.v1.NodeState;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.runtime.HostSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;

/** Derives each component's settings from a {@link BrokerConfig}, after validating the options against each other. */
public final class BrokerSettings {
    /** The options of the core and of every feature. */
    public static final OptionCatalog OPTIONS = Features.OPTIONS;

    static final int TICK_MS = 50;
    private static final int EARLY_ELECTION_TICKS = 4;
    private static final int JOURNAL_BLOCK_BYTES = 4 << 10;
    /** Together they can write more than one disk takes, and each adds fsyncs. */
    private static final int MAX_AUTOMATIC_JOURNALS = 8;
    /** A journal's threads and buffers take memory outside the heap, of which a small broker has little. */
    private static final long HEAP_PER_JOURNAL = 128L << 20;

    private static final int MAX_PARTITIONS_PER_TOPIC = 10_000;
    private static final int MAX_PARTITIONS = 100_000;
    private static final long MIN_STATE_BYTES = 48L << 20;

    private static final int MIN_BUFFER_BYTES = 2 << 20;
    // The disk space of a row in the state database and in its snapshot file.
    private static final int BYTES_PER_PRODUCER = 256;
    private static final int BYTES_PER_TRANSACTIONAL_ID = 256;
    /** For the JVM, the state database, sendfile, the HTTP listener and connections that are being rejected. */
    private static final int OTHER_DESCRIPTORS = 768 + ConnectionBudget.ENTRANCE;

    private static final int DESCRIPTORS_PER_NODE = 16;
    private static final int MIN_CONNECTIONS = 64;
    private static final int PRODUCER_ID_BLOCK = 1_000;
    private static final long REGISTRATION_RETRY_MS = 100;

    private final BrokerConfig config;
    private final List<ListenerConfig> listeners;
    private final SecuritySettings security;
    private final Map<Integer, Endpoint> controllerAddresses;
    private final Duration offsetRetention;
    private final int maxAppendBytes;

    private BrokerSettings(
            BrokerConfig config,
            Map<Integer, Endpoint> controllerAddresses,
            List<ListenerConfig> listeners,
            SecuritySettings security,
            Duration offsetRetention,
            int maxAppendBytes) {
        this.maxAppendBytes = maxAppendBytes;
        this.offsetRetention = offsetRetention;
        this.listeners = listeners;
        this.security = security;
        this.config = config;
        this.controllerAddresses = controllerAddresses;
    }

    /** @throws ConfigException listing all conflicting options */
    public static BrokerSettings of(BrokerConfig config) throws ConfigException {
        List<String> problems = new ArrayList<>();
        checkDirectories(config, problems);
        int heartbeatMs = config.get(BrokerKeys.HEARTBEAT_INTERVAL_MS);
        int sessionMs = config.get(BrokerKeys.SESSION_TIMEOUT_MS);
        if (sessionMs < 2 * heartbeatMs) {
            problems.add("broker.session.timeout.ms=" + sessionMs
                    + " must be at least twice broker.heartbeat.interval.ms=" + heartbeatMs);
        }
        checkJournal(config, problems);
        checkGroups(config, problems);
        List<ListenerConfig> listeners = ListenerConfig.all(config, problems);
        Endpoint peerListener = config.get(BrokerKeys.PEER_LISTENER);
        if (peerListener.isWildcard()
                && config.get(BrokerKeys.ADVERTISED_PEER_LISTENER).isEmpty()) {
            problems.add("peer.listener=" + peerListener + " is a wildcard address; set advertised.peer.listener to an"
                    + " address that other hosts can reach");
        }
        Map<Integer, Endpoint> addresses = addresses(config, BrokerKeys.QUORUM_VOTERS, problems);
        SecuritySettings security = SecuritySettings.of(config, listeners, problems);
        if (!problems.isEmpty()) {
            throw new ConfigException(problems.stream().distinct().toList());
        }
        return new BrokerSettings(
                config,
                addresses,
                listeners,
                security,
                Duration.ofMinutes(config.get(BrokerKeys.OFFSETS_RETENTION_MINUTES)),
                RaftSettings.DEFAULT.maxAppendBytes());
    }

    /** Replaces {@code offsets.retention.minutes}, whose minimum is longer than a run of the simulator. */
    public BrokerSettings withOffsetRetention(Duration retention) {
        return new BrokerSettings(config, controllerAddresses, listeners, security, retention, maxAppendBytes);
    }

    /** Replaces the size of an AppendEntries request, so that copying the simulator's short logs takes many. */
    public BrokerSettings withMaxAppendBytes(int bytes) {
        return new BrokerSettings(config, controllerAddresses, listeners, security, offsetRetention, bytes);
    }

    private static Map<Integer, Endpoint> addresses(
            BrokerConfig config, ConfigKey<List<String>> key, List<String> problems) {
        Map<Integer, Endpoint> addresses = new TreeMap<>();
        for (String text : config.get(key)) {
            try {
                int at = text.indexOf('@');
                int id = Integer.parseInt(at < 0 ? "" : text.substring(0, at));
                Endpoint endpoint = Endpoint.parse(text.substring(at + 1));
                if (id < 0 || endpoint.port() == 0) {
                    problems.add(key.name() + ": '" + text + "' has a negative id or port 0");
                } else if (addresses.containsValue(endpoint) || addresses.put(id, endpoint) != null) {
                    problems.add(key.name() + ": '" + text + "' repeats an id or an address");
                }
            } catch (IllegalArgumentException e) {
                problems.add(key.name() + ": '" + text + "' is not id@host:port");
            }
        }
        return addresses;
    }

    /** Checks the options that a node with empty directories needs, and returns its id. */
    int requireBootstrapOptions() throws ConfigException {
        Optional<Integer> nodeId = config.get(BrokerKeys.NODE_ID);
        if (nodeId.isEmpty() || config.get(BrokerKeys.QUORUM_VOTERS).isEmpty()) {
            throw new ConfigException(
                    dataDirectories().getFirst() + " is empty or does not exist; correct log.dir, or set node.id and"
                            + " controller.quorum.voters=ID@HOST:PORT,... (all controllers) to create or join a cluster");
        }
        boolean isVoter = controllerAddresses.containsKey(nodeId.get());
        List<ProcessRole> roles = config.get(BrokerKeys.PROCESS_ROLES);
        if (!roles.isEmpty() && roles.contains(ProcessRole.CONTROLLER) != isVoter) {
            throw new ConfigException(
                    "process.roles " + (isVoter ? "leaves out" : "names") + " controller, but node " + nodeId.get()
                            + " is " + (isVoter ? "" : "not ") + "in controller.quorum.voters; correct one of them");
        }
        return nodeId.get();
    }

    /** @param initial the stored controllers, which stand in for a missing controller.quorum.voters */
    NodeState.Builder nodeState(ReplicaId self, List<ControllerVoter> initial) {
        NodeState.Builder state = NodeState.newBuilder()
                .setNodeId(self.brokerId())
                .setIncarnation(self.incarnation().toString())
                .setEndpoint(advertisedPeerListener(peerListener().port()).toString());
        if (config.get(BrokerKeys.QUORUM_VOTERS).isEmpty()) {
            initial.forEach(
                    voter -> state.putVoters(voter.brokerId(), voter.endpoint().toString()));
        }
        controllerAddresses.forEach((id, endpoint) -> state.putVoters(id, endpoint.toString()));
        return state;
    }

    private static void checkDirectories(BrokerConfig config, List<String> problems) {
        String logDir = config.get(BrokerKeys.LOG_DIR);
        List<String> logDirs = config.get(BrokerKeys.LOG_DIRS);
        if (config.dataDirectories().isEmpty()) {
            problems.add("log.dir is not set; set it to this broker's data directory");
        } else if (!logDir.isEmpty() && !logDirs.isEmpty() && !logDirs.equals(List.of(logDir))) {
            problems.add("log.dir and log.dirs are both set; name all data directories in log.dirs and remove log.dir");
        }
    }

    private static void checkJournal(BrokerConfig config, List<String> problems) {
        int fileBytes = config.get(BrokerKeys.JOURNAL_FILE_BYTES);
        if (fileBytes % JOURNAL_BLOCK_BYTES != 0) {
            problems.add("journal.file.bytes=" + fileBytes + " is not a multiple of " + JOURNAL_BLOCK_BYTES);
        }
    }

    private static void checkGroups(BrokerConfig config, List<String> problems) {
        int minMs = config.get(BrokerKeys.GROUP_MIN_SESSION_TIMEOUT_MS);
        int maxMs = config.get(BrokerKeys.GROUP_MAX_SESSION_TIMEOUT_MS);
        if (minMs > maxMs) {
            problems.add("group.min.session.timeout.ms=" + minMs + " is above group.max.session.timeout.ms=" + maxMs);
        }
    }

    /** Returns the warnings to log at startup. */
    public List<String> warnings() {
        return SecurityWarnings.of(this);
    }

    public SecuritySettings security() {
        return security;
    }

    boolean isFaultInjectionEnabled() {
        return config.get(BrokerKeys.FAULT_INJECTION_ENABLE);
    }

    AccessControl.Settings authorization() {
        return new AccessControl.Settings(Enforcement.of(config), Set.copyOf(config.get(BrokerKeys.SUPER_USERS)));
    }

    boolean createsTopicsAutomatically() {
        return config.get(BrokerKeys.AUTO_CREATE_TOPICS_ENABLE);
    }

    BrokerConfig config() {
        return config;
    }

    List<Path> dataDirectories() {
        return config.dataDirectories();
    }

    /** The client listeners. A node that is only a controller serves no Kafka clients. */
    List<ListenerConfig> listeners() {
        return listeners.stream()
                .filter(listener -> listener.protocol() == ListenerProtocol.GRPC || !isControllerOnly())
                .toList();
    }

    /** There is always one for gRPC. */
    List<ListenerConfig> listeners(ListenerProtocol protocol) {
        return listeners().stream()
                .filter(listener -> listener.protocol() == protocol)
                .toList();
    }

    Endpoint peerListener() {
        return config.get(BrokerKeys.PEER_LISTENER);
    }

    Optional<Endpoint> httpListener() {
        return config.get(BrokerKeys.HTTP_LISTENER);
    }

    /** Returns the address advertised to other brokers, given the bound port. */
    Endpoint advertisedPeerListener(int port) {
        return config.get(BrokerKeys.ADVERTISED_PEER_LISTENER)
                .orElse(peerListener().withPort(port));
    }

    /** The advertised addresses of each enabled kind of listener, with their options or names. */
    Map<WrongPortLog.Listener, String> listenerAddresses() {
        Map<WrongPortLog.Listener, String> addresses = new EnumMap<>(WrongPortLog.Listener.class);
        for (ListenerConfig listener : listeners()) {
            var kind = WrongPortLog.Listener.valueOf(listener.protocol().name());
            String name = listener.name().equals(kind.name()) ? kind.option() : listener.name();
            addresses.merge(kind, listener.advertised() + " (" + name + ")", (one, other) -> one + " or " + other);
        }
        addresses.put(
                WrongPortLog.Listener.PEER,
                advertisedPeerListener(peerListener().port()) + " (peer.listener)");
        httpListener()
                .map(http ->
                        http.isWildcard() ? listeners.getFirst().advertised().withPort(http.port()) : http)
                .ifPresent(http -> addresses.put(WrongPortLog.Listener.HTTP, http + " (http.listener)"));
        return addresses;
    }

    /** The configured addresses of controllers. */
    Map<Integer, Endpoint> controllerAddresses() {
        return controllerAddresses;
    }

    String rack() {
        return config.get(BrokerKeys.RACK);
    }

    boolean selectsReplicasByRack() {
        return config.get(BrokerKeys.REPLICA_SELECTOR_CLASS).equals(BrokerKeys.RACK_AWARE_SELECTOR);
    }

    boolean isControllerOnly() {
        return config.get(BrokerKeys.PROCESS_ROLES).equals(List.of(ProcessRole.CONTROLLER));
    }

    ControllerSettings controller(Supplier<UUID> salts, boolean hasObjectStore, FeatureRange featureLevels)
            throws IOException {
        Optional<BootstrapAdministrator> administrator = security.bootstrap();
        return new ControllerSettings(
                config.get(BrokerKeys.NUM_PARTITIONS),
                config.get(BrokerKeys.DEFAULT_REPLICATION_FACTOR),
                MAX_PARTITIONS_PER_TOPIC,
                MAX_PARTITIONS,
                PRODUCER_ID_BLOCK,
                groupTopicReplicationFactor() == 0,
                hasObjectStore,
                administrator.isEmpty()
                        ? Optional.empty()
                        : Optional.of(administrator.get().read(salts)),
                featureLevels,
                config.catalog());
    }

    HeapBudget heap(long heapBytes, Map<HeapUse, Long> platformMaximums) {
        Map<HeapUse, Long> maximums = new HashMap<>(platformMaximums);
        long cacheBytes = config.get(BrokerKeys.STATE_CACHE_BYTES);
        if (cacheBytes > 0) {
            maximums.put(HeapUse.STATE_CACHE, cacheBytes);
        }
        return new HeapBudget(heapBytes, maximums);
    }

    BrokerCapacity capacity(HeapBudget heap) {
        return BrokerCapacity.of(heap, store().maxGroups() * dataDirectories().size());
    }

    PartitionSettings partition() {
        return PartitionSettings.DEFAULT.withProducerExpiryMs(config.get(BrokerKeys.PRODUCER_ID_EXPIRATION_MS));
    }

    /** Returns the disk space for each of producers, transactional ids and groups. */
    private long stateShare(long diskBytes) {
        long configured = config.get(BrokerKeys.STATE_MAX_BYTES);
        return (configured > 0 ? configured : Math.max(MIN_STATE_BYTES, diskBytes / 10)) / 3;
    }

    PartitionBudgets partitionBudgets(HeapBudget heap, long diskBytes) {
        return PartitionBudgets.of(
                heap,
                HeapMeter.Cached.PRODUCERS.limitBytes(heap),
                Math.max(1, stateShare(diskBytes) / BYTES_PER_PRODUCER));
    }

    TopicDefaultsCache topicDefaults(int brokerId) {
        Map<String, String> file = config.topicDefaults();
        return new TopicDefaultsCache(
                isControllerOnly() ? TopicDefaults::of : image -> TopicDefaults.of(image, brokerId, file));
    }

    /** @param metadata supplies the topic configurations */
    RetentionDependencies retention(
            ClusterClock clock,
            MetadataSource metadata,
            TopicDefaultsCache topicDefaults,
            MetadataBarrier barrier,
            RareBranches branches) {
        RetentionSettings defaults = RetentionSettings.DEFAULT;
        return new RetentionDependencies(
                new RetentionSettings(
                        config.get(BrokerKeys.RETENTION_CHECK_INTERVAL_MS),
                        defaults.maxPinnedBytes(),
                        new QueueStateLimit(config.get(BrokerKeys.CLEANER_QUEUE_STATE_BYTES))),
                clock,
                new TopicPolicies(metadata, topicDefaults, metadataRetention())::of,
                barrier::await,
                branches);
    }

    /** The cleaner stops before the free space would make a data directory read-only. */
    CleanerSettings cleaner(HeapBudget heap) {
        return new CleanerSettings(
                heap.account(HeapUse.CLEANER),
                config.get(BrokerKeys.CLEANER_BUFFER_BYTES),
                config.get(BrokerKeys.CLEANER_BYTES_PER_SECOND),
                store().reserveBytes() * 3 / 4);
    }

    /** No time-based retention applies, because the image contains the effect of every metadata record. */
    private RetentionPolicy metadataRetention() {
        return new RetentionPolicy(
                RetentionPolicy.UNLIMITED,
                config.get(BrokerKeys.METADATA_RETENTION_BYTES),
                config.get(BrokerKeys.METADATA_SEGMENT_BYTES),
                Long.MAX_VALUE);
    }

    /** A broker may host every partition of the group topic, so each has an equal part of the limits. */
    GroupSettings groups(HeapBudget heap, long diskBytes) {
        GroupSettings defaults = GroupSettings.DEFAULT;
        int minMs = config.get(BrokerKeys.GROUP_MIN_SESSION_TIMEOUT_MS);
        int maxMs = config.get(BrokerKeys.GROUP_MAX_SESSION_TIMEOUT_MS);
        return new GroupSettings(
                minMs,
                maxMs,
                Math.clamp(config.get(BrokerKeys.GROUP_CONSUMER_SESSION_TIMEOUT_MS), minMs, maxMs),
                config.get(BrokerKeys.GROUP_CONSUMER_HEARTBEAT_INTERVAL_MS),
                defaults.defaultRebalanceTimeoutMs(),
                offsetRetention.toMillis(),
                config.get(BrokerKeys.GROUP_MAX_SIZE),
                MigrationPolicy.valueOf(
                        config.get(BrokerKeys.GROUP_CONSUMER_MIGRATION_POLICY).toUpperCase(Locale.ROOT)),
                heap.account(HeapUse.GROUPS).maxBytes() / groupTopicPartitions(),
                Math.max(1, stateShare(diskBytes) / groupTopicPartitions()),
                HeapMeter.Cached.GROUPS.limitBytes(heap) / groupTopicPartitions(),
                heap.account(HeapUse.GROUPS)::isExhausted);
    }

    TransactionSettings transactions(HeapBudget heap, long diskBytes) {
        return new TransactionSettings(
                config.get(BrokerKeys.TRANSACTION_MAX_TIMEOUT_MS),
                config.get(BrokerKeys.TRANSACTIONAL_ID_EXPIRATION_MS),
                heap.account(HeapUse.TRANSACTIONS).maxBytes() / transactionTopicPartitions(),
                Math.max(1, stateShare(diskBytes) / BYTES_PER_TRANSACTIONAL_ID / transactionTopicPartitions()),
                HeapMeter.Cached.TRANSACTIONS.limitBytes(heap) / transactionTopicPartitions(),
                heap.account(HeapUse.TRANSACTIONS)::isExhausted);
    }

    int transactionTopicPartitions() {
        return config.get(BrokerKeys.TRANSACTION_TOPIC_PARTITIONS);
    }

    int groupTopicPartitions() {
        return config.get(BrokerKeys.GROUP_TOPIC_PARTITIONS);
    }

    /** 0 for 3, or the number of brokers if that is lower. */
    int groupTopicReplicationFactor() {
        return config.get(BrokerKeys.GROUP_TOPIC_REPLICATION_FACTOR);
    }

    /**
     * Returns the Raft settings for partitions: five heartbeats per minimum election timeout. More would waste CPU,
     * since heartbeats dominate the load of a broker with thousands of idle partitions.
     */
    RaftSettings raft() {
        return raft(Math.clamp(electionTicks() / 5, 1, 2 * RaftSettings.DEFAULT.heartbeatTicks()));
    }

    Duration electionTimeout() {
        return Duration.ofMillis(config.get(BrokerKeys.ELECTION_TIMEOUT_MS));
    }

    private int electionTicks() {
        return Math.max(1, config.get(BrokerKeys.ELECTION_TIMEOUT_MS) / TICK_MS);
    }

    private RaftSettings raft(int heartbeatTicks) {
        int minTicks = electionTicks();
        RaftSettings defaults = RaftSettings.DEFAULT;
        return new RaftSettings(
                heartbeatTicks,
                minTicks,
                2 * minTicks,
                defaults.reconnectTicksMin(),
                defaults.reconnectTicksMax(),
                0,
                maxAppendBytes,
                defaults.maxInFlightBytes(),
                defaults.maxUncommittedBytes(),
                defaults.cacheBytes());
    }

    /**
     * Returns the Raft settings for the metadata group. One controller campaigns early to speed up a cluster start; two
     * would split the vote. Heartbeats keep the default rate because they propagate the commit index.
     *
     * @param controllerIndex position among the initial controllers, or -1
     */
    RaftSettings metadataRaft(int controllerIndex) {
        RaftSettings settings = raft(RaftSettings.DEFAULT.heartbeatTicks());
        return controllerIndex == 0 ? settings.withFirstElectionTicks(EARLY_ELECTION_TICKS) : settings;
    }

    HostSettings host(int cores, HeapAccount cache) {
        HostSettings host = host(cores);
        return host.withCacheBytes(Math.min(host.cacheBytes(), cache.maxBytes() / host.loops()));
    }

    private HostSettings host(int cores) {
        int loops = config.get(BrokerKeys.RAFT_LOOPS);
        return loops == 0 ? HostSettings.forCores(cores) : HostSettings.DEFAULT.withLoops(loops);
    }

    JournalCount journalCount(int cores, long heapBytes) {
        int loops = host(cores).loops();
        int configured = config.get(BrokerKeys.JOURNAL_COUNT);
        if (configured > 0) {
            return new JournalCount(configured, /* isAutomatic= */ false, loops);
        }
        int directories = dataDirectories().size();
        long journals = Math.min(Math.ceilDiv(loops, directories), heapBytes / HEAP_PER_JOURNAL / directories);
        return new JournalCount(Math.clamp(journals, 1, MAX_AUTOMATIC_JOURNALS), /* isAutomatic= */ true, loops);
    }

    LogStoreSettings store(HeapBudget heap) {
        SegmentSettings full = SegmentSettings.DEFAULT;
        // These have no row in the heap budget, so they shrink faster than the heap.
        return store(full.withMemory((int) heap.fit(heap.fit(full.indexCacheBytes())), (int)
                Math.max(MIN_BUFFER_BYTES, heap.fit(heap.fit(full.bufferBytes())))));
    }

    private LogStoreSettings store() {
        return store(SegmentSettings.DEFAULT);
    }

    private LogStoreSettings store(SegmentSettings segments) {
        return new LogStoreSettings(
                        config.get(BrokerKeys.JOURNAL_FILE_BYTES),
                        config.get(BrokerKeys.JOURNAL_FILES),
                        // Ignores the local segment.bytes: all replicas must roll at the same size until a committed
                        // entry changes it.
                        segments)
                .withPreallocatedJournal(config.get(BrokerKeys.JOURNAL_PREALLOCATE))
                .withCopyMinLagBytes(config.get(BrokerKeys.REPLICA_COPY_MIN_LAG_BYTES));
    }

    SessionSettings session() {
        return new SessionSettings(
                Duration.ofMillis(config.get(BrokerKeys.HEARTBEAT_INTERVAL_MS)).toNanos(),
                Duration.ofMillis(REGISTRATION_RETRY_MS).toNanos(),
                3 * sessionTimeout().toNanos());
    }

    Duration sessionTimeout() {
        return Duration.ofMillis(config.get(BrokerKeys.SESSION_TIMEOUT_MS));
    }

    int maxCallsPerConnection() {
        return config.get(BrokerKeys.MAX_CALLS_PER_CONNECTION);
    }

    /** Returns {@code max.connections}, or what storage and the peers leave of the process's file descriptors. */
    int maxConnections(long maxOpenFiles, int nodes) {
        long left = clientDescriptors(maxOpenFiles, nodes);
        return (int) Math.min(config.get(BrokerKeys.MAX_CONNECTIONS), Math.max(MIN_CONNECTIONS, left));
    }

    /** The HTTP listener gets the descriptors that {@code max.connections} leaves, beside its part of the others. */
    int maxHttpConnections(long maxOpenFiles, int nodes) {
        long left = clientDescriptors(maxOpenFiles, nodes) - maxConnections(maxOpenFiles, nodes);
        return Math.clamp(left + HttpBudget.MIN_CONNECTIONS, HttpBudget.MIN_CONNECTIONS, Integer.MAX_VALUE);
    }

    private long clientDescriptors(long maxOpenFiles, int nodes) {
        return maxOpenFiles
                - store().maxFileDescriptors(maxOpenFiles, dataDirectories().size())
                - OTHER_DESCRIPTORS
                - (long) DESCRIPTORS_PER_NODE * nodes;
    }

    /** Empty if leader balancing is disabled. */
    Optional<Duration> leaderBalancingDelay() {
        return config.get(BrokerKeys.AUTO_LEADER_REBALANCE_ENABLE)
                ? Optional.of(Duration.ofMillis(config.get(BrokerKeys.LEADER_REBALANCE_DELAY_MS)))
                : Optional.empty();
    }

    Duration shutdownTimeout() {
        return Duration.ofMillis(config.get(BrokerKeys.SHUTDOWN_TIMEOUT_MS));
    }
}
