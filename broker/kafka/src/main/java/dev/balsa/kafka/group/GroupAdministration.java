package dev.balsa.kafka.group;

import dev.balsa.broker.coordinator.group.state.ClassicGroup;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.frontend.BrokerApi;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.kafka.protocol.KafkaRequest;
import dev.balsa.proto.v1.DeleteQueueRequest;
import dev.balsa.proto.v1.GroupListing;
import dev.balsa.proto.v1.ListGroupsRequest;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.protocol.Errors;

/** Serves ListGroups and DeleteGroups. */
final class GroupAdministration {
    private static final String SHARE = "share";
    /** A group in the response, without its name. */
    private static final int LISTED_BYTES = 128;

    private GroupAdministration() {}

    /** Lists the groups that this broker coordinates; clients ask every broker. */
    static CompletableFuture<ListGroupsResponseData> list(KafkaRequest request, ListGroupsRequestData body) {
        // No broker would list the groups of such a coordinator, and the client would take them for deleted.
        if (!request.api().groups().coordinatorIds().allMatch(request.cluster()::isListed)) {
            return loading();
        }
        var response = new ListGroupsResponseData();
        CompletableFuture<SortedMap<String, Integer>> shares = matches(body.typesFilter(), SHARE)
                ? request.api().shareGroups().list(request)
                : CompletableFuture.completedFuture(new TreeMap<>());
        return shares.thenCompose(shareGroups -> {
                    shareGroups.forEach((name, members) -> response.groups()
                            .add(new ListedGroup()
                                    .setGroupId(name)
                                    .setProtocolType(SHARE)
                                    .setGroupType(SHARE)
                                    .setGroupState(ShareMembership.state(members))));
                    response.groups().removeIf(group -> !matches(body.statesFilter(), group.groupState()));
                    return list(request, body, "", response);
                })
                .exceptionallyCompose(error -> Futures.failure(error).reason().isRetriable()
                        ? loading()
                        : CompletableFuture.failedFuture(error));
    }

    private static CompletableFuture<ListGroupsResponseData> list(
            KafkaRequest request, ListGroupsRequestData body, String pageToken, ListGroupsResponseData response) {
        var query = ListGroupsRequest.newBuilder()
                .setPageToken(pageToken)
                .setNoForward(true)
                .build();
        return request.api().groups().list(request, query).thenCompose(page -> {
            if (page.getUnreachablePartitionsCount() > 0) {
                return loading();
            }
            try {
                request.memory().reserveListing((long) LISTED_BYTES * page.getGroupsCount() + page.getSerializedSize());
            } catch (FailureException e) {
                return CompletableFuture.failedFuture(e);
            }
            page.getGroupsList().stream()
                    .map(GroupAdministration::listed)
                    .filter(group -> matches(body.statesFilter(), group.groupState())
                            && matches(body.typesFilter(), group.groupType()))
                    .forEach(response.groups()::add);
            return page.getNextPageToken().isEmpty()
                    ? CompletableFuture.completedFuture(response)
                    : list(request, body, page.getNextPageToken(), response);
        });
    }

    private static CompletableFuture<ListGroupsResponseData> loading() {
        return CompletableFuture.completedFuture(
                new ListGroupsResponseData().setErrorCode(Errors.COORDINATOR_LOAD_IN_PROGRESS.code()));
    }

    /** As in Kafka, a group that has never had a member is a classic one without a protocol type. */
    static boolean isClassic(GroupListing group) {
        return !group.getProtocolType().isEmpty() || group.getAssignor().isEmpty();
    }

    static String protocolType(GroupListing group) {
        return isClassic(group) ? group.getProtocolType() : ClassicGroup.CONSUMER;
    }

    private static ListedGroup listed(GroupListing group) {
        GroupType type = isClassic(group) ? GroupType.CLASSIC : GroupType.CONSUMER;
        return new ListedGroup()
                .setGroupId(group.getGroup())
                .setProtocolType(protocolType(group))
                .setGroupType(type.toString().toLowerCase(Locale.ROOT))
                .setGroupState(state(group, type));
    }

    /** Returns the state in the terms of the given type. */
    static String state(GroupListing group, GroupType type) {
        GroupState phase = isClassic(group) && !group.getAwaitsAssignment()
                ? GroupState.PREPARING_REBALANCE
                : GroupState.COMPLETING_REBALANCE;
        GroupState whileRebalancing = type == GroupType.CLASSIC ? phase : GroupState.RECONCILING;
        return switch (group.getState()) {
            case GROUP_STATE_EMPTY -> GroupState.EMPTY.toString();
            case GROUP_STATE_STABLE ->
                (type == GroupType.CONSUMER && group.getAwayMembers() > 0 ? whileRebalancing : GroupState.STABLE)
                        .toString();
            case GROUP_STATE_RECONCILING -> whileRebalancing.toString();
            case GROUP_STATE_UNSPECIFIED, UNRECOGNIZED -> GroupState.UNKNOWN.toString();
        };
    }

    private static boolean matches(List<String> filter, String value) {
        return filter.isEmpty() || filter.stream().anyMatch(value::equalsIgnoreCase);
    }

    static CompletableFuture<DeleteGroupsResponseData> delete(KafkaRequest request, DeleteGroupsRequestData body) {
        return Parts.each(
                        body.groupsNames(),
                        name -> delete(request, name).thenApply(_ -> new DeletableGroupResult().setGroupId(name)),
                        (name, failure) -> new DeletableGroupResult()
                                .setGroupId(name)
                                .setErrorCode(deletionError(failure).code())
                                .setErrorMessage(failure.message()))
                .thenApply(results -> {
                    DeleteGroupsResponseData response = new DeleteGroupsResponseData();
                    response.results().addAll(results);
                    return response;
                });
    }

    private static CompletableFuture<Boolean> delete(KafkaRequest request, String name) {
        BrokerApi api = request.api();
        return api.groups().delete(request, name).thenApply(_ -> true).exceptionallyCompose(error -> {
            if (Futures.failure(error).reason() != ErrorReason.UNKNOWN_GROUP) {
                return CompletableFuture.failedFuture(error);
            }
            var queues = DeleteQueueRequest.newBuilder().setGroup(name).build();
            return api.shareGroups()
                    .checkChange(request, name, AclOperation.DELETE)
                    .thenCompose(exists ->
                            exists ? api.queueAdmin().delete(request, queues) : CompletableFuture.failedFuture(error))
                    .thenApply(_ -> true);
        });
    }

    /** Kafka has no error for a deletion that meets an open transaction. With this one, clients retry. */
    static Errors deletionError(Failure failure) {
        return failure.reason() == ErrorReason.UNSTABLE_OFFSET
                ? Errors.COORDINATOR_LOAD_IN_PROGRESS
                : ShareMembership.error(failure);
    }
}
