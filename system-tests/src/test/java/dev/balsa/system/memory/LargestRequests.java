package dev.balsa.system.memory;

import static dev.balsa.system.memory.BudgetFillers.BATCH_BYTES;
import static dev.balsa.system.memory.BudgetFillers.WIDE_PARTITIONS;
import static dev.balsa.system.memory.TextCalls.each;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * For every gRPC method, the valid requests that are largest or have the largest response, given the state that {@link
 * BudgetFillers} creates. None of them removes that state.
 */
final class LargestRequests {
    /** @param isValid false if one broker without an object store, mirrors or fault injection has to reject it */
    record Request(String method, byte[] bytes, boolean isValid) {}

    private static final String NAME = "n".repeat(240);
    private static final String TARGET = "target{topic:'wide'} ";
    private static final String ACL =
            "{principal:'User:%s%d' host:'*' resource_type:ACL_RESOURCE_TYPE_TOPIC resource_name:'%s'"
                    + " pattern_type:ACL_PATTERN_TYPE_LITERAL operation:ACL_OPERATION_TYPE_READ permission:ACL_PERMISSION_TYPE_ALLOW}";

    private final List<Request> requests = new ArrayList<>();

    private LargestRequests() {}

    static List<Request> all() {
        var largest = new LargestRequests();
        largest.addRecords();
        largest.addGroups();
        largest.addQueues();
        largest.addTransactions();
        largest.addTopics();
        largest.addMirrors();
        largest.addSecurity();
        largest.addCluster();
        return largest.requests;
    }

    static String acl(String principal, int number) {
        return ACL.formatted(principal, number, NAME);
    }

    /** Partitions beyond those of the wide topic are of a topic that does not exist, and fail one by one. */
    private static String partition(int number) {
        return "{topic:'" + (number < WIDE_PARTITIONS ? "wide" : "absent") + "' partition:" + number + "}";
    }

    private void add(String method, String text) {
        requests.add(new Request(method, TextCalls.parse(method, text).toByteArray(), true));
    }

    private void addRejected(String service, Map<String, String> texts) {
        texts.forEach((name, text) -> requests.add(new Request(
                service + "/" + name,
                TextCalls.parse(service + "/" + name, text).toByteArray(),
                false)));
    }

    private void addEmpty(String service, String... names) {
        List.of(names).forEach(name -> add(service + "/" + name, ""));
    }

    private void addRecords() {
        String largestBatch = BudgetFillers.write("large", BATCH_BYTES);
        String mostRecords = "writes{target{topic:'large'} records{" + "records{}".repeat(100_000) + "}}";
        String mostWrites =
                each(4_096, i -> "writes{target{topic:'wide' partition:" + i % 50 + "} records{records{value:'v'}}}");
        for (String writes : List.of(largestBatch, mostRecords, mostWrites)) {
            add("ProduceService/Produce", writes);
            add("ProduceService/ProduceStream", writes);
        }
        addEmpty("ProduceService", "InitProducer");
        add("FetchService/Fetch", "max_bytes:33554432" + each(20_000, i -> "partitions{target" + partition(i) + "}"));
        for (String format : List.of("RECORDS", "ENCODED")) {
            add(
                    "FetchService/Fetch",
                    "format:RECORD_FORMAT_" + format
                            + " max_bytes:33554432 partitions{target{topic:'large'} max_bytes:33554432}");
            add("FetchService/Subscribe", "format:RECORD_FORMAT_" + format + " target{topic:'large'} earliest:true");
        }
        add("FetchService/Fetch", "format:RECORD_FORMAT_RECORDS partitions{target{topic:'compressed'}}");
        add(
                "FetchService/ListOffsets",
                each(40_000, i -> "partitions{target" + partition(i % WIDE_PARTITIONS) + " latest:true}"));
        add("FetchService/ListOffsets", each(20, _ -> "partitions{target{topic:'compressed'} timestamp_ms:1}"));
        for (String topic : List.of("large", "compressed", "jobs")) {
            add("SearchService/SearchRecords", "topic:'" + topic + "' max_matches:1000 filter{text:'v'}");
        }
    }

    private void addGroups() {
        String partitions = each(20_000, i -> "partitions" + partition(i));
        add("GroupService/FindCoordinator", "group:'" + NAME + "'");
        add("GroupService/GroupHeartbeat", BudgetFillers.join("joining"));
        add(
                "GroupService/LeaveGroup",
                "group:'idle-0' member_id:'m' member_epoch:1 cause:'" + "c".repeat(1_000_000) + "'");
        add("GroupService/ListGroups", "");
        add("GroupService/ListGroups", "include_lag:true topic:'wide'");
        add("GroupService/DescribeGroup", "group:'active-0' include_history:true");
        add("GroupService/GetGroupLag", "group:'idle-1'");
        add("GroupService/DeleteGroup", "group:'active-0'");
        add(
                "OffsetService/CommitOffsets",
                "group:'idle-2'"
                        + each(10_000, i -> "offsets{target" + partition(i) + " metadata:'" + "m".repeat(64) + "'}"));
        add("OffsetService/FetchOffsets", "group:'idle-3'");
        add("OffsetService/FetchOffsets", "group:'idle-3'" + partitions);
        add("OffsetService/ResetOffsets", "group:'idle-4' topics:'wide' timestamp_ms:1 validate_only:true");
        add(
                "OffsetService/DeleteOffsets",
                "group:'idle-5'" + each(10_000, i -> "partitions" + partition(WIDE_PARTITIONS + i)));
    }

    private void addQueues() {
        for (String topic : List.of("large", "compressed", "jobs", "wide")) {
            add("QueueService/Receive", "group:'workers' topic:'" + topic + "' max_records:10000 max_bytes:2147483647");
        }
        add(
                "QueueService/Acknowledge",
                "group:'workers'"
                        + each(
                                10_000,
                                i -> "acknowledgements{receipt:'" + i + "' type:ACKNOWLEDGE_TYPE_REJECT reason:'"
                                        + "r".repeat(64) + "'}"));
        add("QueueService/CreateQueue", "group:'" + NAME + "' topic:'wide'");
        add("QueueService/ListQueues", "include_counts:true");
        add("QueueService/DescribeQueue", "group:'workers'");
        add(
                "QueueService/ResetQueue",
                "group:'workers' topic:'wide' earliest:true validate_only:true"
                        + each(100_000, i -> "partitions:" + i));
        add("QueueService/DeleteQueue", "group:'" + NAME + "' topic:'jobs'");
        addRejected("QueueService", Map.of("RedriveQueue", "group:'workers' max_records:10000"));
    }

    private void addTransactions() {
        add("TransactionService/FindTransactionCoordinator", "transactional_id:'" + NAME + "'");
        add("TransactionService/InitTransactions", "transactional_id:'" + NAME + "'");
        add(
                "TransactionService/EndTransaction",
                "transaction{transactional_id:'absent' producer_id:1} outcome:TRANSACTION_OUTCOME_ABORT");
        add(
                "TransactionService/WriteTransaction",
                "transactional_id:'one' sequence:1 " + BudgetFillers.write("large", BATCH_BYTES));
        add(
                "TransactionService/WriteTransaction",
                "transactional_id:'many' sequence:1"
                        + each(1_000, i -> "writes{target" + partition(i) + " records{records{value:'v'}}}"));
        add("TransactionService/ListTransactions", "");
        add("TransactionService/ListTransactions", each(100_000, i -> "producer_ids:" + (i + 1)));
        add("TransactionService/DescribeTransaction", "transactional_id:'open-0'");
        add("TransactionService/AbortTransaction", "transactional_id:'absent'");
        add("TransactionService/DescribeProducers", TARGET);
        add("TransactionService/AbortOpenTransaction", TARGET + "producer_id:1");
    }

    private void addTopics() {
        add("MetadataService/GetMetadata", "");
        add("MetadataService/GetMetadata", each(50_000, _ -> "topics:'wide'"));
        add("MetadataService/GetMetadata", each(50_000, i -> "topics:'absent-" + i + "'"));
        add(
                "TopicService/CreateTopic",
                "name:'" + NAME + "' validate_only:true" + each(10_000, _ -> "assignments{replicas:1}"));
        add("TopicService/GetTopic", "name:'wide'");
        add("TopicService/ListTopics", "include_internal:true");
        add("TopicService/DeleteTopic", "name:'" + NAME + "'");
        add("TopicService/AddPartitions", "name:'wide' partitions:10000 validate_only:true");
        add("TopicService/AlterTopic", "name:'wide' validate_only:true delete_configs:'retention.ms'");
        add("ConfigService/DescribeConfigs", "type:CONFIG_RESOURCE_TYPE_BROKER name:'1'");
        add(
                "ConfigService/AlterConfigs",
                "type:CONFIG_RESOURCE_TYPE_TOPIC name:'wide' validate_only:true changes{name:'retention.ms' operation:OPERATION_SET value:'1'}");
        add("ConfigService/ListConfigResources", "type:CONFIG_RESOURCE_TYPE_TOPIC");
        add("PartitionService/TransferLeadership", TARGET + "to_broker:1");
        add("PartitionService/ReassignPartition", TARGET + "replicas:1 validate_only:true");
        addRejected("PartitionService", Map.of("CancelReassignment", TARGET));
        add("PartitionService/ElectLeaders", each(WIDE_PARTITIONS, i -> "partitions" + partition(i)));
        add("PartitionService/DeleteRecords", TARGET + "before_offset:0");
    }

    private void addMirrors() {
        add("MirrorService/ListMirrors", each(2_000, i -> "topics:'" + NAME + i + "'"));
        add(
                "MirrorService/ReportMirrors",
                "reports{" + each(WIDE_PARTITIONS, _ -> "partitions{state:MIRROR_STATE_WAITING detail:'" + NAME + "'}")
                        + "}");
        addRejected(
                "MirrorService",
                Map.of(
                        "PutMirror",
                        "topic:'wide' partitions:1 source{cluster_id:'c' topic_id:'t'}",
                        "ImportMirrorOffsets",
                        "group:'g'" + each(10_000, i -> "offsets{target" + partition(i) + "}"),
                        "ImportMirrorQueue",
                        "group:'g' topic:'wide'" + each(WIDE_PARTITIONS, i -> "start_offsets:" + i),
                        "PromoteMirrors",
                        each(2_000, i -> "topics{topic:'" + NAME + i + "'}")));
    }

    private void addSecurity() {
        addEmpty(
                "SecurityService",
                "GetPrincipal",
                "ListUsers",
                "ListAcls",
                "ListQuotas",
                "ListClientQuotas",
                "ListClients");
        add("SecurityService/CloseConnections", "principal:'User:" + NAME + "'");
        add("SecurityService/SetUser", "name:'user' password:'" + NAME + "'");
        add("SecurityService/DeleteUser", "name:'absent'");
        add("SecurityService/AlterUserCredential", "name:'absent' mechanism:'SCRAM-SHA-256' remove:true");
        add("SecurityService/CreateAcls", each(1_000, i -> "acls" + acl("new", i)));
        add("SecurityService/DeleteAcls", each(1_000, i -> "filters" + acl("absent", i)));
        add("SecurityService/SetQuota", "quota{principal:'User:other' produce_bytes_per_second:1000000}");
        add(
                "SecurityService/AlterClientQuota",
                "quota{entity{client_id:'" + NAME + "'} values{key:'producer_byte_rate' value:1000000}}");
    }

    private void addCluster() {
        add("ClusterService/GetCluster", "include_topics:true include_partitions:true");
        addEmpty(
                "ClusterService",
                "DescribeReplication",
                "ListReplicas",
                "ListDataDirectories",
                "DescribeQuorum",
                "GetActivity",
                "ListElections");
        add("MembershipService/GetMembership", "include_progress:true");
        add("MembershipService/CheckStop", "broker_ids:1");
        add("MembershipService/UndrainBroker", "broker_id:1");
        add("MembershipService/Rebalance", "validate_only:true");
        add("MembershipService/ChangeReplicationFactor", "topic:'wide' replication_factor:1 validate_only:true");
        addEmpty("MembershipService", "CancelMoves");
        addRejected(
                "MembershipService",
                Map.of(
                        "DrainBroker",
                        "broker_id:2",
                        "DecommissionBroker",
                        "broker_id:1 validate_only:true",
                        "AddController",
                        "broker_id:2",
                        "RemoveController",
                        "broker_id:2"));
        addEmpty("MaintenanceService", "GetFeatures");
        addRejected("MaintenanceService", Map.of("UpgradeFeatures", "", "RecoverCluster", ""));
        addRejected(
                "BackupService",
                Map.of(
                        "CreateBackup",
                        "",
                        "ListBackups",
                        "",
                        "DescribeBackup",
                        "",
                        "VerifyBackup",
                        "",
                        "DeleteBackup",
                        "",
                        "RestoreBackup",
                        "",
                        "CancelRestore",
                        "",
                        "ScrubStore",
                        "",
                        "GetBackupStatus",
                        ""));
        addRejected("BackupService", Map.of("ListOrphanedObjects", "", "DeleteOrphanedObjects", ""));
        addRejected(
                "FaultService",
                Map.of(
                        "InjectFault",
                        "",
                        "ListFaults",
                        "",
                        "HealFaults",
                        "",
                        "ForceRebalance",
                        "",
                        "ExpireMember",
                        "",
                        "MoveCoordinator",
                        ""));
        addEmpty("Health", "Check", "Watch");
        add("ServerReflection/ServerReflectionInfo", "file_containing_symbol:'balsa.v1.FetchService'");
    }
}
