package dev.balsa.broker.server;

import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Classifies each call and option by the data that it can make a broker read, write or delete. */
enum Effect {
    /** Touches no records, or only decides when and in which form their rightful readers and writers get them. */
    NONE,
    /** Only what the request names, with the rights that {@link AuthorizationMatrixTest} checks. */
    DIRECT,
    /** Needs ALTER on the cluster, whose holder can grant itself everything. */
    ADMINISTRATIVE,
    /** Reaches a topic that the request does not name. {@link IndirectEffectsTest} must try that without the right. */
    INDIRECT,
    /** Needs no right for the effect itself, as in Kafka. The reference of access control must say so. */
    GRANTED;

    /** By bare method name. */
    static final Map<String, Effect> OF_CALLS = table(
            NONE.of("""
                    InitProducer GetTopic ListTopics ListOffsets DescribeQuorum FindCoordinator LeaveGroup ListGroups
                    DescribeGroup GetGroupLag FetchOffsets FindTransactionCoordinator ListTransactions
                    DescribeTransaction DescribeProducers DescribeQueue ListQueues DescribeReplication GetCluster
                    GetActivity ListElections ListReplicas ListDataDirectories GetFeatures GetMembership ListFaults
                    ListUsers ListAcls CheckStop ListBackups GetBackupStatus SetQuota DescribeConfigs
                    ListConfigResources AlterClientQuota ListClientQuotas ListQuotas GetPrincipal ListClients CloseConnections
                    ListMirrors ReportMirrors ListOrphanedObjects"""),
            DIRECT.of("""
                    ProduceStream Fetch Subscribe SearchRecords Receive CreateTopic DeleteTopic AddPartitions
                    DeleteRecords CommitOffsets DeleteOffsets WriteTransaction CreateQueue ResetQueue PutMirror
                    ImportMirrorOffsets ImportMirrorQueue PromoteMirrors"""),
            ADMINISTRATIVE.of("""
                    TransferLeadership ReassignPartition CancelReassignment ElectLeaders DrainBroker UndrainBroker
                    DecommissionBroker AddController RemoveController Rebalance ChangeReplicationFactor CancelMoves
                    DescribeBackup ScrubStore CreateBackup VerifyBackup DeleteBackup CancelRestore RestoreBackup
                    UpgradeFeatures RecoverCluster InjectFault HealFaults ForceRebalance ExpireMember MoveCoordinator
                    SetUser DeleteUser CreateAcls DeleteAcls AlterUserCredential DeleteOrphanedObjects"""),
            INDIRECT.of("GetMetadata Produce Acknowledge RedriveQueue ResetOffsets"),
            GRANTED.of("""
                    AlterTopic AlterConfigs DeleteGroup DeleteQueue GroupHeartbeat InitTransactions EndTransaction
                    AbortTransaction AbortOpenTransaction"""));

    /** The options of topics, groups and all brokers that have an effect. A default has that of its option. */
    static final Map<String, Effect> OF_OPTIONS = table(
            NONE.of("""
                    segment.bytes segment.ms max.message.bytes max.decompressed.message.bytes message.timestamp.type
                    message.timestamp.after.max.ms message.timestamp.before.max.ms compression.type
                    compression.gzip.level compression.lz4.level compression.zstd.level
                    leader.replication.throttled.replicas follower.replication.throttled.replicas
                    leader.replication.throttled.rate follower.replication.throttled.rate remote.log.copy.disable
                    consumer.session.timeout.ms consumer.heartbeat.interval.ms share.heartbeat.interval.ms
                    share.session.timeout.ms share.partition.max.record.locks share.order share.isolation.level"""),
            ADMINISTRATIVE.of("backup.interval.ms backup.keep object.store.takeover object.store.frozen"),
            INDIRECT.of("""
                    errors.deadletterqueue.topic.name share.record.lock.duration.ms share.delivery.count.limit
                    share.renew.acknowledge.enable share.release.backoff.mode share.release.backoff.ms
                    share.release.backoff.max.ms"""),
            GRANTED.of("""
                    retention.ms retention.bytes cleanup.policy delete.retention.ms min.compaction.lag.ms
                    max.compaction.lag.ms min.cleanable.dirty.ratio remote.storage.enable remote.log.delete.on.disable
                    local.retention.ms local.retention.bytes errors.deadletterqueue.group.enable
                    share.auto.offset.reset"""));

    /** Returns the calls and options with this effect. */
    Stream<String> names() {
        return Stream.of(OF_CALLS, OF_OPTIONS)
                .flatMap(table -> table.entrySet().stream())
                .filter(entry -> entry.getValue() == this)
                .map(Map.Entry::getKey);
    }

    private record Row(Effect effect, String names) {}

    private Row of(String names) {
        return new Row(this, names);
    }

    private static Map<String, Effect> table(Row... rows) {
        Map<String, Effect> table = new TreeMap<>();
        for (Row row : rows) {
            Stream.of(row.names().split("\\s+")).forEach(name -> table.put(name, row.effect()));
        }
        return table;
    }
}
