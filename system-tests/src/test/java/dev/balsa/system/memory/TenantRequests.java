package dev.balsa.system.memory;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** For every method, the requests that a tenant repeats, given the state that {@link HeldBroker} creates. */
final class TenantRequests {
    enum Kind {
        /** Succeeds at once. */
        ALLOWED,
        /** Waits, or is a stream. */
        WAITING,
        /** Succeeds for a tenant that may also describe the cluster. */
        MONITORING,
        /** Is for administrators, or cannot succeed over and over. */
        REJECTED
    }

    /** @param text in protobuf's text format */
    record Request(String method, Kind kind, String text) {}

    private static final int WAIT_MS = 30_000;

    private final List<Request> requests = new ArrayList<>();

    private TenantRequests() {}

    static List<Request> grpc() {
        var tenant = new TenantRequests();
        tenant.addAllowed();
        tenant.addWaiting();
        tenant.addMonitoring();
        tenant.addRejected();
        return tenant.requests;
    }

    private void add(Kind kind, String service, String names, String text) {
        for (String name : names.split(" ", -1)) {
            requests.add(new Request(service + "/" + name, kind, text));
        }
    }

    private void allow(String service, String names, String text) {
        add(Kind.ALLOWED, service, names, text);
    }

    private void reject(String service, String names) {
        add(Kind.REJECTED, service, names, "");
    }

    private void addAllowed() {
        String write = BudgetFillers.write("written", 1);
        allow("ProduceService", "Produce ProduceStream", write);
        allow("ProduceService", "InitProducer", "");
        allow("FetchService", "Fetch", "partitions{target{topic:'large'}}");
        allow("FetchService", "Fetch", "format:RECORD_FORMAT_ENCODED partitions{target{topic:'large'} max_bytes:1}");
        allow("FetchService", "ListOffsets", "partitions{target{topic:'large'} timestamp_ms:1}");
        allow("SearchService", "SearchRecords", "topic:'large' max_matches:1000 filter{text:'v'}");
        allow("GroupService", "FindCoordinator DescribeGroup GetGroupLag", "group:'idle-0'");
        allow(
                "GroupService",
                "GroupHeartbeat",
                "group:'active' member_id:'m' max_wait_ms:30000 subscription{topics:'wide'}");
        allow("GroupService", "ListGroups", "include_lag:true");
        allow("OffsetService", "CommitOffsets", "group:'idle-0' offsets{target{topic:'wide'}}");
        allow("OffsetService", "FetchOffsets", "group:'idle-0'");
        allow("OffsetService", "ResetOffsets", "group:'idle-0' topics:'wide' timestamp_ms:1 validate_only:true");
        allow("OffsetService", "DeleteOffsets", "group:'idle-0' partitions{topic:'large'}");
        allow(
                "QueueService",
                "Acknowledge",
                "group:'workers' acknowledgements{receipt:'0' type:ACKNOWLEDGE_TYPE_REJECT}");
        allow("QueueService", "CreateQueue", "group:'workers' topic:'wide'");
        allow("QueueService", "ListQueues", "include_counts:true");
        allow("QueueService", "DescribeQueue", "group:'workers'");
        allow("QueueService", "ResetQueue", "group:'workers' topic:'wide' earliest:true validate_only:true");
        allow(
                "TransactionService",
                "FindTransactionCoordinator InitTransactions DescribeTransaction AbortTransaction",
                "transactional_id:'open-0'");
        allow("TransactionService", "WriteTransaction", "transactional_id:'open-1' sequence:1 " + write);
        allow("TransactionService", "ListTransactions", "");
        allow("TransactionService", "DescribeProducers", "target{topic:'written'}");
        allow("MetadataService", "GetMetadata", "");
        allow("TopicService", "CreateTopic", "name:'absent' partitions:1 validate_only:true");
        allow("TopicService", "GetTopic", "name:'wide'");
        allow("TopicService", "ListTopics", "");
        allow("TopicService", "AddPartitions", "name:'wide' partitions:100 validate_only:true");
        allow("TopicService", "AlterTopic", "name:'wide' validate_only:true delete_configs:'retention.ms'");
        allow("ConfigService", "DescribeConfigs", "type:CONFIG_RESOURCE_TYPE_TOPIC name:'wide'");
        allow(
                "ConfigService",
                "AlterConfigs",
                "type:CONFIG_RESOURCE_TYPE_TOPIC name:'wide' validate_only:true"
                        + " changes{name:'retention.ms' operation:OPERATION_SET value:'1'}");
        allow("PartitionService", "DeleteRecords", "target{topic:'wide'} before_offset:0");
        allow("ClusterService", "DescribeReplication", "topic:'wide'");
        allow("MirrorService", "ListMirrors ReportMirrors", "");
        allow("SecurityService", "GetPrincipal", "");
        allow("Health", "Check", "");
        allow("ServerReflection", "ServerReflectionInfo", "file_containing_symbol:'balsa.v1.FetchService'");
    }

    private void addWaiting() {
        add(Kind.WAITING, "FetchService", "Fetch", "max_wait_ms:30000 min_bytes:1 partitions{target{topic:'wide'}}");
        add(Kind.WAITING, "FetchService", "Subscribe", "target{topic:'wide'} latest:true");
        add(Kind.WAITING, "FetchService", "Subscribe", "target{topic:'large'} earliest:true");
        add(Kind.WAITING, "QueueService", "Receive", "group:'workers' topic:'wide' wait_ms:30000");
        add(Kind.WAITING, "Health", "Watch", "");
    }

    private void addMonitoring() {
        add(Kind.MONITORING, "ClusterService", "GetCluster", "include_topics:true include_partitions:true");
        add(
                Kind.MONITORING,
                "ClusterService",
                "ListReplicas ListDataDirectories DescribeQuorum GetActivity ListElections",
                "");
        add(Kind.MONITORING, "MembershipService", "GetMembership", "");
        add(Kind.MONITORING, "MembershipService", "CheckStop", "broker_ids:1");
        add(Kind.MONITORING, "MaintenanceService", "GetFeatures", "");
        add(Kind.MONITORING, "SecurityService", "ListUsers ListAcls ListClients", "");
    }

    private void addRejected() {
        reject("GroupService", "LeaveGroup DeleteGroup");
        reject("QueueService", "RedriveQueue DeleteQueue");
        reject("TransactionService", "EndTransaction AbortOpenTransaction");
        reject("TopicService", "DeleteTopic");
        reject("ConfigService", "ListConfigResources");
        reject("PartitionService", "TransferLeadership ReassignPartition CancelReassignment ElectLeaders");
        reject("MirrorService", "PutMirror ImportMirrorOffsets ImportMirrorQueue PromoteMirrors");
        reject("SecurityService", "SetUser DeleteUser AlterUserCredential CreateAcls DeleteAcls CloseConnections");
        reject("SecurityService", "SetQuota ListQuotas AlterClientQuota ListClientQuotas");
        reject("MembershipService", "DrainBroker UndrainBroker DecommissionBroker Rebalance CancelMoves");
        reject("MembershipService", "ChangeReplicationFactor AddController RemoveController");
        reject("MaintenanceService", "UpgradeFeatures RecoverCluster");
        reject("BackupService", "CreateBackup ListBackups DescribeBackup VerifyBackup DeleteBackup RestoreBackup");
        reject("BackupService", "CancelRestore ScrubStore GetBackupStatus ListOrphanedObjects DeleteOrphanedObjects");
        reject("FaultService", "InjectFault ListFaults HealFaults ForceRebalance ExpireMember MoveCoordinator");
    }

    /** Returns the frames of one API. Those without a wait or a large response are built from the schema. */
    static List<byte[]> kafka(ApiKeys key, short version, Uuid wideTopicId) {
        byte[] firstScramMessage = "n,,n=tenant,r=nonce".getBytes(StandardCharsets.UTF_8);
        return switch (key) {
            case PRODUCE -> List.of(KafkaSocket.frame(produce("written"), 9));
            case FETCH -> List.of(KafkaSocket.frame(fetch("wide", 0), 12), KafkaSocket.frame(fetch("large", 0), 12));
            case JOIN_GROUP -> List.of(KafkaSocket.frame(join(), 3));
            case SHARE_FETCH -> List.of(KafkaSocket.frame(shareFetch(wideTopicId), 1));
            case SASL_HANDSHAKE -> List.of(KafkaSocket.frame(new SaslHandshakeRequestData().setMechanism("PLAIN"), 1));
            case SASL_AUTHENTICATE ->
                List.of(KafkaSocket.frame(new SaslAuthenticateRequestData().setAuthBytes(firstScramMessage), 2));
            default -> List.of(LargestKafkaRequests.selectingAll(key, version, wideTopicId));
        };
    }

    static ProduceRequestData produce(String topic) {
        var partition = new ProduceRequestData.PartitionProduceData()
                .setRecords(MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1])));
        var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(WAIT_MS);
        request.topicData()
                .add(new ProduceRequestData.TopicProduceData().setName(topic).setPartitionData(List.of(partition)));
        return request;
    }

    static FetchRequestData fetch(String topic, long offset) {
        var partition =
                new FetchRequestData.FetchPartition().setFetchOffset(offset).setPartitionMaxBytes(1 << 20);
        return new FetchRequestData()
                .setMaxWaitMs(WAIT_MS)
                .setMinBytes(1)
                .setTopics(List.of(
                        new FetchRequestData.FetchTopic().setTopic(topic).setPartitions(List.of(partition))));
    }

    /** Every request adds a member, and waits for the earlier members to join again. */
    private static JoinGroupRequestData join() {
        var request = new JoinGroupRequestData()
                .setGroupId("active-classic")
                .setProtocolType("held")
                .setSessionTimeoutMs(WAIT_MS)
                .setRebalanceTimeoutMs(WAIT_MS);
        request.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("held"));
        return request;
    }

    private static ShareFetchRequestData shareFetch(Uuid topicId) {
        var topic = new ShareFetchRequestData.FetchTopic().setTopicId(topicId);
        topic.partitions().add(new ShareFetchRequestData.FetchPartition());
        var request = new ShareFetchRequestData()
                .setGroupId("workers")
                .setMemberId(new Uuid(1, 1).toString())
                .setMaxWaitMs(WAIT_MS)
                .setMinBytes(1)
                .setMaxRecords(1)
                .setBatchSize(1);
        request.topics().add(topic);
        return request;
    }
}
