package dev.balsa.broker.api;

import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.admin.AdminApi;
import dev.balsa.broker.api.admin.BackupApi;
import dev.balsa.broker.api.admin.ClusterApi;
import dev.balsa.broker.api.admin.ConfigApi;
import dev.balsa.broker.api.admin.ElectionApi;
import dev.balsa.broker.api.admin.FaultApi;
import dev.balsa.broker.api.admin.HistoryApi;
import dev.balsa.broker.api.admin.MaintenanceApi;
import dev.balsa.broker.api.admin.MembershipApi;
import dev.balsa.broker.api.admin.MetadataApi;
import dev.balsa.broker.api.admin.QuorumApi;
import dev.balsa.broker.api.admin.SecurityApi;
import dev.balsa.broker.api.fetch.FetchApi;
import dev.balsa.broker.api.fetch.ReplicaSelector;
import dev.balsa.broker.api.group.ClassicGroupApi;
import dev.balsa.broker.api.group.GroupApi;
import dev.balsa.broker.api.group.GroupFaultApi;
import dev.balsa.broker.api.group.OffsetApi;
import dev.balsa.broker.api.group.ShareGroupApi;
import dev.balsa.broker.api.produce.ProduceApi;
import dev.balsa.broker.api.queue.QueueAdminApi;
import dev.balsa.broker.api.search.SearchApi;
import dev.balsa.broker.api.transaction.ProducersApi;
import dev.balsa.broker.api.transaction.TransactionApi;

/** The entry point for front ends: all APIs of one broker. */
public record BrokerApi(
        BrokerIdentity identity,
        ProduceApi produce,
        FetchApi fetch,
        SearchApi search,
        ReplicaSelector replicaSelector,
        GroupApi groups,
        ClassicGroupApi classicGroups,
        ShareGroupApi shareGroups,
        OffsetApi offsets,
        TransactionApi transactions,
        ProducersApi producers,
        MetadataApi metadata,
        AdminApi admin,
        QueueAdminApi queueAdmin,
        ConfigApi configs,
        ElectionApi elections,
        QuorumApi quorum,
        HistoryApi history,
        ClusterApi cluster,
        MembershipApi membership,
        BackupApi backups,
        FaultApi faults,
        GroupFaultApi groupFaults,
        SecurityApi security,
        AccessControl access,
        Relay relay,
        MaintenanceApi maintenance) {}
