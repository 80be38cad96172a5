package dev.balsa.broker.frontend;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.admin.AdminApi;
import dev.balsa.broker.api.admin.ClientsApi;
import dev.balsa.broker.api.admin.ClusterApi;
import dev.balsa.broker.api.admin.ConfigApi;
import dev.balsa.broker.api.admin.DisconnectApi;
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
import dev.balsa.broker.api.search.SearchApi;
import dev.balsa.broker.api.transaction.ProducersApi;
import dev.balsa.broker.api.transaction.TransactionApi;
import dev.balsa.broker.backup.BackupApi;
import dev.balsa.broker.mirror.MirrorApi;
import dev.balsa.broker.queue.api.QueueAdminApi;
import dev.balsa.broker.queue.api.QueueApi;
import dev.balsa.broker.queue.api.RedriveApi;
import dev.balsa.broker.queue.api.ShareFetchApi;

/** The entry point for front ends: all APIs of one broker. */
public record BrokerApi(
        BrokerIdentity identity,
        ProduceApi produce,
        FetchApi fetch,
        ShareFetchApi shareFetch,
        SearchApi search,
        QueueApi queues,
        RedriveApi redrive,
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
        MirrorApi mirrors,
        FaultApi faults,
        GroupFaultApi groupFaults,
        SecurityApi security,
        ClientsApi clients,
        DisconnectApi disconnects,
        AccessControl access,
        Relay relay,
        MaintenanceApi maintenance) {
    /** Ends the calls that would not notice by themselves that the broker is shutting down. */
    public void stopWaiting() {
        queues.stop();
    }
}
