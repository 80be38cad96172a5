package dev.balsa.broker.api.group;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.coordinator.group.decide.GroupType;
import dev.balsa.proto.v1.GetActivityRequest;
import dev.balsa.proto.v1.GetActivityResponse;
import dev.balsa.proto.v1.ListGroupsRequest;
import dev.balsa.proto.v1.ListGroupsResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Queries to other brokers, for requests that gather data from the whole cluster. Thread-safe and non-blocking.
 */
public interface Peers {
    /** Calls {@link PartitionPositions#findLocal} on another broker. */
    CompletableFuture<List<Result<PartitionPositions.Position>>> positions(
            int brokerId, List<PartitionPositions.Query> queries, long timeoutNanos);
    /** Lists the groups that another broker coordinates. */
    CompletableFuture<ListGroupsResponse> listGroups(
            RequestContext client, int brokerId, ListGroupsRequest query, long timeoutNanos);

    /** Calls {@link GroupTypes#findLocal} on another broker. */
    CompletableFuture<GroupType> groupType(int brokerId, String group, long timeoutNanos);

    /** Returns the index up to which another broker has applied the metadata log. */
    CompletableFuture<Long> metadataVersion(int brokerId, long timeoutNanos);

    /** Reads the history of another broker. */
    CompletableFuture<GetActivityResponse> activity(
            RequestContext client, int brokerId, GetActivityRequest query, long timeoutNanos);
}
