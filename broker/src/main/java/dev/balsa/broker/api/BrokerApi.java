package dev.balsa.broker.api;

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
