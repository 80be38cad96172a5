package dev.balsa.broker.api.group;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.Timeouts;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.intercept.InterceptedRequest.Operation;
import dev.balsa.broker.api.intercept.Interception;
import dev.balsa.broker.api.routing.CoordinatorLocation;
import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.decide.GroupsQuota;
import dev.balsa.broker.coordinator.group.decide.TopicCatalog;
import dev.balsa.broker.coordinator.group.host.KnownTopics;
import dev.balsa.broker.coordinator.group.state.ClassicGroup;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.Subscription;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.replication.statemachine.CachedTable;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.GetGroupLagResponse;
import dev.balsa.proto.v1.GroupLagSummary;
import dev.balsa.proto.v1.GroupListing;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.GroupState;
import dev.balsa.proto.v1.ListGroupsRequest;
import dev.balsa.proto.v1.ListGroupsResponse;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Consumer group membership and inspection. Methods that name a group fail with {@code INVALID_GROUP_ID} for an
 * invalid name. A {@code sizeBytes} parameter is the encoded size of the request, which counts against the
 * coordinator's queue limit.
 */
public final class GroupApi {
    private static final int MAX_WAIT_MS = 30_000;
    private static final int MAX_PAGE_SIZE = 1_000;
    private static final int MAX_PAGE_SIZE_WITH_LAG = 100;
    /** Each costs a ReadIndex, and the read of a batch if the group lags. */
    private static final int MAX_LAG_PARTITIONS = 5_000;

    private static final long LAG_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final int MAX_CAUSE_CHARS = 249;
    /** A listed group with the longest name. */
    private static final int LISTING_BYTES = 400;

    /** @param sinceHeartbeatMs the time since each member's last heartbeat, by member id */
    public record Description(Group group, LeaderAndEpoch coordinator, Map<String, Long> sinceHeartbeatMs) {
        /** The members, sorted by id. */
        public List<Member> members() {
            List<Member> members = new ArrayList<>();
            for (Map.Entry<String, Member> entry : group.members().entrySet()) {
                members.add(entry.getValue());
            }
            return members;
        }
    }

    private final GroupRouter router;
    private final KnownTopics topics;
    private final OffsetApi offsets;
    private final PeerCalls peers;
    private final MonotonicClock clock;
    private final AccessControl accessControl;
    private final Interception interception;

    public GroupApi(
            GroupRouter router,
            KnownTopics topics,
            OffsetApi offsets,
            PeerCalls peers,
            MonotonicClock clock,
            AccessControl accessControl,
            Interception interception) {
        this.interception = interception;
        this.accessControl = accessControl;
        this.router = router;
        this.topics = topics;
        this.offsets = offsets;
        this.peers = peers;
        this.clock = clock;
    }

    /** Whether a group has members, and whether they all own their target assignment. */
    public static GroupState state(Group group) {
        if (group.members().isEmpty()) {
            return GroupState.GROUP_STATE_EMPTY;
        }
        return group.isReconciled() ? GroupState.GROUP_STATE_STABLE : GroupState.GROUP_STATE_RECONCILING;
    }

    /** Resolves a topic id from an assignment. Returns an empty string if the topic has been deleted. */
    public String topicName(UUID topicId) {
        TopicCatalog.Topic topic = topics.catalog().byId(topicId);
        return topic == null ? "" : topic.name();
    }

    /** Like {@link #topicName}, but also returns an empty string for the topics that the principal may not describe. */
    public Function<UUID, String> visibleTopicNames(RequestContext context) throws FailureException {
        Access access = accessControl.of(context);
        return id -> {
            String name = topicName(id);
            return access.mayDescribeTopic(name) ? name : "";
        };
    }

    /**
     * Checks a topic that a request gives by both name and id.
     *
     * @param given the name in the request; may be empty
     * @param actual the name of the topic with that id; empty if there is none
     * @throws FailureException {@code INVALID_REQUEST} if they differ
     */
    public static void checkSameTopic(String given, String actual, UUID id) throws FailureException {
        if (!given.isEmpty() && !actual.isEmpty() && !given.equals(actual)) {
            // The actual name is omitted, since the principal may have no right to describe that topic.
            throw FailureException.invalid("topic id " + id + " belongs to another topic than "
                    + TopicName.quoted(given) + "; use the id from the metadata, or omit it");
        }
    }

    /** Finds the group's coordinator. Any broker serves this request. */
    public CompletableFuture<CoordinatorLocation> findCoordinator(RequestContext context, String group) {
        return accessControl.serve(context, access -> {
            access.require(AclOperation.DESCRIBE, Resource.group(group));
            return router.find(group);
        });
    }

    /**
     * Joins the group or renews a session, and returns the member with its current assignment.
     *
     * @param maxWaitMs how long to long poll for a new assignment; clamped to 0..30,000
     */
    public CompletableFuture<Member> heartbeat(
            RequestContext context, GroupRequest.Heartbeat heartbeat, int maxWaitMs, int sizeBytes) {
        if (!interception.isEnabled()) {
            return submit(context, heartbeat, maxWaitMs, sizeBytes);
        }
        Operation operation = heartbeat.memberEpoch() == 0 ? Operation.JOIN : Operation.HEARTBEAT;
        return interception
                .begin(context, operation, heartbeat.group(), "")
                .around(() -> submit(context, heartbeat, maxWaitMs, sizeBytes), _ -> List.of());
    }

    private CompletableFuture<Member> submit(
            RequestContext context, GroupRequest.Heartbeat heartbeat, int maxWaitMs, int sizeBytes) {
        return accessControl.serve(context, access -> {
            GroupRequest.Heartbeat authorized = authorize(access, heartbeat);
            long timeoutNanos = context.timeoutNanos(heartbeatTimeoutMs(maxWaitMs));
            long deadlineNanos = clock.nanos() + timeoutNanos;
            int waitMs =
                    Math.clamp(maxWaitMs, 0, Math.clamp(TimeUnit.NANOSECONDS.toMillis(timeoutNanos), 1, MAX_WAIT_MS));
            return router.route(
                            heartbeat.group(),
                            coordinator -> coordinator.submit(
                                    authorized, access.owner(), context.sequence(), sizeBytes, waitMs, deadlineNanos))
                    .thenCompose(reply -> accessControl.serve(context, current -> {
                        Member member = Objects.requireNonNull(reply.member(), "heartbeat response without a member");
                        // The request omits an unchanged subscription, and the ACLs may have changed during the long
                        // poll.
                        requireStoredSubscription(current, heartbeat.group(), member);
                        return CompletableFuture.completedFuture(member);
                    }));
        });
    }

    /** Returns the heartbeat with its pattern, if any, limited to the topics that the principal may describe. */
    private static GroupRequest.Heartbeat authorize(Access access, GroupRequest.Heartbeat heartbeat)
            throws FailureException {
        Subscription subscription = Objects.requireNonNullElse(heartbeat.subscription(), Subscription.NONE);
        access.require(AclOperation.READ, Resource.group(heartbeat.group()));
        for (String topic : subscription.topics()) {
            access.require(AclOperation.DESCRIBE, Resource.topic(topic));
        }
        return access.isRestricted() && !subscription.pattern().isEmpty()
                ? heartbeat.withSubscription(subscription.seenBy(new Subscription.Viewer(
                        access.context().principal().name(), access.context().clientHost())))
                : heartbeat;
    }

    /** The member may be another principal's, so a denial must not name its topics. */
    private static void requireStoredSubscription(Access access, String group, Member member) throws FailureException {
        access.require(AclOperation.READ, Resource.group(group));
        Subscription stored = member.profile().subscription();
        if (access.isRestricted() && !stored.pattern().isEmpty() && stored.viewer() == null) {
            throw new FailureException(
                    ErrorReason.FENCED_MEMBER_EPOCH,
                    "the member subscribed to its pattern before ACLs applied to it; join the group again");
        }
        for (String topic : stored.topics()) {
            Failure denial = access.denialOfUnnamed(
                    AclOperation.DESCRIBE, Resource.topic(topic), "a topic of the member's subscription");
            if (denial != null) {
                throw denial.toException();
            }
        }
    }

    /** The timeout of a heartbeat, including its long poll. */
    public static long heartbeatTimeoutMs(int maxWaitMs) {
        return Timeouts.DEFAULT_MS + Math.clamp(maxWaitMs, 0, MAX_WAIT_MS);
    }

    /** Removes a member. The cause is kept in the rebalance history, truncated to 249 characters. */
    public CompletableFuture<?> leave(RequestContext context, GroupRequest.Leave leave, int sizeBytes) {
        return accessControl.serve(context, access -> {
            access.require(AclOperation.READ, Resource.group(leave.group()));
            GroupRequest truncated = new GroupRequest.Leave(
                    leave.group(),
                    leave.memberId(),
                    leave.instanceId(),
                    leave.memberEpoch(),
                    leave.keepPartitions(),
                    truncate(leave.cause()));
            return router.submitInOrder(access, truncated, sizeBytes, clock.nanos() + context.timeoutNanos());
        });
    }

    /** Deletes an empty group and its offsets. Fails with {@code UNSTABLE_OFFSET} while it has pending offsets. */
    public CompletableFuture<?> delete(RequestContext context, String group) {
        return accessControl.serve(context, access -> {
            access.requireAndAudit("DeleteGroup", AclOperation.DELETE, Resource.group(group));
            return router.submit(
                    access.owner(),
                    new GroupRequest.RemoveGroup(group),
                    pending -> pending.of(group).isEmpty(),
                    group.length(),
                    clock.nanos() + context.timeoutNanos());
        });
    }

    /** Reads a group linearizably. Fails with {@code UNKNOWN_GROUP} if it does not exist. */
    public CompletableFuture<Description> describe(RequestContext context, String group) {
        return accessControl.serve(context, access -> {
            access.require(AclOperation.DESCRIBE, Resource.group(group));
            return router.read(
                    access.owner(),
                    group,
                    clock.nanos() + context.timeoutNanos(),
                    (coordinator, snapshot) -> CompletableFuture.completedFuture(new Description(
                            visibleTo(access, GroupRouter.consumerGroup(snapshot.state(), group, topics.catalog())),
                            router.leader(coordinator.partition()),
                            snapshot.heartbeatAgeMs())));
        });
    }

    /**
     * Lists groups. Every coordinator returns its first groups after the page token, and these are merged by name. With
     * {@code no_forward}, lists only the groups that this broker coordinates.
     */
    public CompletableFuture<ListGroupsResponse> list(RequestContext context, ListGroupsRequest request) {
        int maxSize = request.getIncludeLag() ? MAX_PAGE_SIZE_WITH_LAG : MAX_PAGE_SIZE;
        int pageSize = request.getPageSize() <= 0 ? maxSize : Math.min(request.getPageSize(), maxSize);
        return accessControl.serve(
                context,
                access -> list(access, request.toBuilder().setPageSize(pageSize).build()));
    }

    /** Returns the broker that is believed to lead each partition of the groups; -1 for one without a leader. */
    public IntStream coordinatorIds() {
        return IntStream.range(0, router.partitions())
                .map(partition -> router.leader(partition).leaderId());
    }

    private CompletableFuture<ListGroupsResponse> list(Access access, ListGroupsRequest query) throws FailureException {
        if (!query.getTopic().isEmpty()) {
            access.require(AclOperation.DESCRIBE, Resource.topic(query.getTopic()));
        }
        GroupFilter filter = GroupFilter.of(query, topics.catalog());
        Map<String, GroupsState> lagWanted = new ConcurrentHashMap<>();
        RequestContext context = access.context();
        long timeoutNanos = context.timeoutNanos();
        long pagesBytes = LISTING_BYTES * router.listedGroups(query.getPageSize(), query.getNoForward());
        context.memory().reserveListing(pagesBytes);
        List<CompletableFuture<ListGroupsResponse>> pages = new ArrayList<>();
        SortedMap<Integer, List<Integer>> remote = new TreeMap<>();
        for (int partition = 0; partition < router.partitions(); partition++) {
            int leaderId = router.leader(partition).leaderId();
            if (leaderId == router.brokerId()) {
                pages.add(orUnreachable(
                        router.readAll(
                                access.owner(),
                                partition,
                                clock.nanos() + timeoutNanos,
                                state -> page(access, state, query, filter, lagWanted)),
                        List.of(partition)));
            } else if (!query.getNoForward()) {
                remote.computeIfAbsent(leaderId, _ -> new ArrayList<>()).add(partition);
            }
        }
        if (query.getIncludeLag()) {
            CompletableFuture<ListGroupsResponse> local = Futures.all(List.copyOf(pages))
                    .thenComposeAsync(
                            all -> Futures.attempt(() -> withLag(access, merge(all, query), filter, lagWanted)),
                            router.executor());
            pages.clear();
            pages.add(local);
        }
        ListGroupsRequest forwarded = query.toBuilder().setNoForward(true).build();
        remote.forEach((leaderId, partitions) -> pages.add(orUnreachable(
                peers.onBehalfOf(context)
                        .call(leaderId, GroupServiceGrpc.getListGroupsMethod(), forwarded, timeoutNanos),
                partitions)));
        return Futures.all(pages)
                .thenApply(all -> merge(all, query))
                .whenComplete((_, _) -> context.memory().releaseListing(pagesBytes));
    }

    /** A description names the group's topics, so it is withheld as a whole, as in KIP-848. */
    Group visibleTo(Access access, Group group) throws FailureException {
        Set<String> names = new TreeSet<>();
        group.topics().keySet().forEach(id -> names.add(topicName(id)));
        for (Map.Entry<String, Member> member : group.members().entrySet()) {
            names.addAll(member.getValue().profile().subscription().topics());
            // Partitions that are being revoked, or that a classic leader has assigned, may be of other topics.
            Stream.of(member.getValue().target(), member.getValue().revoking().keySet())
                    .flatMap(Set::stream)
                    .forEach(partition -> names.add(topicName(partition.topicId())));
        }
        names.remove("");
        names.forEach(name -> access.logIfNotGranted(AclOperation.DESCRIBE, Resource.topic(name)));
        if (!names.stream().allMatch(access::mayDescribeTopic)) {
            throw new FailureException(
                    ErrorReason.TOPIC_AUTHORIZATION_FAILED,
                    "group " + TopicName.quoted(group.name())
                            + " consumes topics that this principal may not describe; an administrator can allow it with `balsa acl add`");
        }
        // The group may have been read from disk, and its description is about as large again.
        access.context().memory().reserveListing(2 * GroupsQuota.sizeBytes(group));
        return group;
    }

    private static CompletableFuture<ListGroupsResponse> orUnreachable(
            CompletableFuture<ListGroupsResponse> page, List<Integer> partitions) {
        return page.exceptionally(_ -> ListGroupsResponse.newBuilder()
                .addAllUnreachablePartitions(partitions)
                .build());
    }

    private CompletableFuture<ListGroupsResponse> withLag(
            Access access, ListGroupsResponse page, GroupFilter filter, Map<String, GroupsState> groups)
            throws FailureException {
        long deadlineNanos =
                clock.nanos() + Math.min(LAG_TIMEOUT_NANOS, access.context().timeoutNanos() / 2);
        Set<String> topicNames = filter.topic().isEmpty() ? Set.of() : Set.of(filter.topic());
        List<CompletableFuture<GroupListing>> listings = new ArrayList<>();
        long budget = MAX_LAG_PARTITIONS;
        for (GroupListing listing : page.getGroupsList()) {
            // Read one at a time, since a page of whole groups may exceed the heap.
            Group group = Objects.requireNonNull(groups.get(listing.getGroup())).group(listing.getGroup());
            long partitions = group == null ? 0 : filter.partitions(group).count();
            if (group == null || partitions > budget) {
                listings.add(CompletableFuture.completedFuture(listing));
            } else {
                budget -= partitions;
                listings.add(offsets.measureLag(access, group, topicNames, deadlineNanos)
                        .thenApply(
                                lag -> listing.toBuilder().setLag(summary(lag)).build()));
            }
        }
        return Futures.all(listings)
                .thenApply(
                        all -> page.toBuilder().clearGroups().addAllGroups(all).build());
    }

    private static GroupLagSummary summary(GetGroupLagResponse lag) {
        return GroupLagSummary.newBuilder()
                .setLagRecords(lag.getLagRecords())
                .setLagMs(lag.getLagMs())
                .setUncountedPartitions(lag.getUncountedPartitions())
                .build();
    }

    /** @param lagWanted receives the state that has each listed group, if the query asks for the lag */
    private ListGroupsResponse page(
            Access access,
            GroupsState state,
            ListGroupsRequest query,
            GroupFilter filter,
            Map<String, GroupsState> lagWanted) {
        ListGroupsResponse.Builder page = ListGroupsResponse.newBuilder();
        Set<GroupState> states = Set.copyOf(query.getStatesList());
        boolean needsEmpty = states.isEmpty() || states.contains(GroupState.GROUP_STATE_EMPTY);
        for (Group group : needsEmpty
                ? state.groups().valuesAfter(query.getPageToken(), name -> filter.read(state.groups(), name))
                : state.groups().resident()) {
            if (CachedTable.NAME_ORDER.compare(group.name(), query.getPageToken()) > 0
                    && (states.isEmpty() || states.contains(state(group)))
                    && filter.matches(group)
                    && access.allows(AclOperation.DESCRIBE, Resource.group(group.name()))) {
                if (page.getGroupsCount() == query.getPageSize()) {
                    return page.setNextPageToken(page.getGroupsList().getLast().getGroup())
                            .build();
                }
                page.addGroups(listing(group));
                if (query.getIncludeLag()) {
                    lagWanted.put(group.name(), state);
                }
            }
        }
        return page.build();
    }

    /** Summarizes a group that this broker coordinates. */
    public GroupListing listing(Group group) {
        ClassicGroup classic = group.classic();
        return GroupListing.newBuilder()
                .setGroup(group.name())
                .setState(state(group))
                .setMembers(group.members().size())
                .setProtocolType(group.protocolType())
                .setAssignor(group.assignor())
                .setAwayMembers((int)
                        group.members().values().stream().filter(Member::away).count())
                .setAwaitsAssignment(classic != null && classic.phase() == ClassicGroup.Phase.COMPLETING)
                .setCoordinatorId(router.brokerId())
                .build();
    }

    private static ListGroupsResponse merge(List<ListGroupsResponse> pages, ListGroupsRequest query) {
        SortedMap<String, GroupListing> byName = new TreeMap<>(CachedTable.NAME_ORDER);
        SortedSet<Integer> unreachable = new TreeSet<>();
        boolean hasMore = false;
        for (ListGroupsResponse page : pages) {
            page.getGroupsList().forEach(listing -> byName.put(listing.getGroup(), listing));
            unreachable.addAll(page.getUnreachablePartitionsList());
            hasMore |= !page.getNextPageToken().isEmpty();
        }
        List<GroupListing> groups =
                byName.values().stream().limit(query.getPageSize()).toList();
        hasMore |= groups.size() < byName.size();
        return ListGroupsResponse.newBuilder()
                .addAllGroups(groups)
                .addAllUnreachablePartitions(unreachable)
                .setNextPageToken(
                        hasMore && !groups.isEmpty() ? groups.getLast().getGroup() : "")
                .build();
    }

    static String truncate(String cause) {
        if (cause.length() <= MAX_CAUSE_CHARS) {
            return cause;
        }
        boolean splitsPair = Character.isHighSurrogate(cause.charAt(MAX_CAUSE_CHARS - 1));
        return cause.substring(0, splitsPair ? MAX_CAUSE_CHARS - 1 : MAX_CAUSE_CHARS);
    }
}
