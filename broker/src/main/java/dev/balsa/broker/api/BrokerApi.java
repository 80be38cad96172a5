package dev.balsa.broker.api;

import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.admin.ActivityApi;
import dev.balsa.broker.api.admin.AdminApi;
import dev.balsa.broker.api.admin.ClusterApi;
import dev.balsa.broker.api.admin.FaultApi;
import dev.balsa.broker.api.admin.MaintenanceApi;
import dev.balsa.broker.api.admin.MembershipApi;
import dev.balsa.broker.api.admin.MetadataApi;
import dev.balsa.broker.api.admin.SecurityApi;
import dev.balsa.broker.api.fetch.FetchApi;
import dev.balsa.broker.api.group.ClassicGroupApi;
import dev.balsa.broker.api.group.GroupApi;
import dev.balsa.broker.api.group.OffsetApi;
import dev.balsa.broker.api.produce.ProduceApi;
import dev.balsa.broker.api.transaction.TransactionApi;

/** The entry point for front ends: all APIs of one broker. */
public record BrokerApi(
        BrokerIdentity identity,
        ProduceApi produce,
        FetchApi fetch,
        GroupApi groups,
        ClassicGroupApi classicGroups,
        OffsetApi offsets,
        TransactionApi transactions,
        MetadataApi metadata,
        AdminApi admin,
        ClusterApi cluster,
        MembershipApi membership,
        ActivityApi activity,
        FaultApi faults,
        SecurityApi security,
        AccessControl access,
        Relay relay,
        MaintenanceApi maintenance) {}
