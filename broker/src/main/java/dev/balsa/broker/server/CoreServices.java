package dev.balsa.broker.server;

import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.api.admin.MetadataPropagation;
import dev.balsa.broker.api.group.GroupTypes;
import dev.balsa.broker.api.group.PartitionPositions;
import dev.balsa.broker.api.intercept.Interception;
import dev.balsa.broker.api.routing.ControllerRouter;
import dev.balsa.broker.api.routing.PartitionRouter;

/** The parts of the core that the APIs and the jobs of features are built on. */
record CoreServices(
        Replication replication,
        StateMachines machines,
        ControlPlane control,
        AccessControl access,
        Quotas quotas,
        Interception interception,
        ControllerRouter controller,
        PartitionRouter partitions,
        PartitionPositions positions,
        GroupTypes groupTypes,
        MetadataPropagation propagation) {}
