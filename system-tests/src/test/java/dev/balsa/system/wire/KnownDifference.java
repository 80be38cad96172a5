package dev.balsa.system.wire;

import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The differences that the compatibility page lists. Each pattern matches {@code API <label> path: Kafka / Balsa}. */
enum KnownDifference {
    OFFSETS_AFTER_MARKERS(
            "Offsets after markers",
            "(Produce|DescribeProducers) <transaction> .*(base|txn_start)_offset: \\d+ / [1-9]\\d*"),
    DEFAULT_OPTIONS(
            "Default options",
            "(CreateTopics|DescribeConfigs) <.*> .*segment.bytes].value: 1073741824 / 134217728",
            "(CreateTopics|DescribeConfigs) <.*> .*bytes].value: 1048588 / 1048576",
            ".*heartbeat.interval.ms(].value)?: 5000 / 3000",
            "(CreateTopics|DescribeConfigs) <.*> .*min.insync.replicas.*(source: 3 / 5|: present / absent)"),
    SYNONYMS(
            "Synonyms",
            "DescribeConfigs .*synonyms.log.(flush.interval|retention|roll|roll.jitter).ms]: absent / present"),
    UNKNOWN_GROUP_OPTIONS(
            "Unknown group options", "IncrementalAlterConfigs <delete unknown of a group> .*: NONE / INVALID_CONFIG"),
    REPEATED_ENTRIES("Repeated entries", "(DescribeGroups|OffsetFetch) <repeated> .*: \\w+ / absent"),
    CONFLICTING_CREDENTIAL_CHANGES(
            "Conflicting credential changes",
            "AlterUserScramCredentials <delete and set> .*: RESOURCE_NOT_FOUND / DUPLICATE_RESOURCE"),
    GROUP_IDS("Group ids", "\\w+ <unusual group id> .*: NONE / INVALID_GROUP_ID"),
    MEMBER_OF_A_MISSING_GROUP(
            "Member of a missing group",
            "ConsumerGroupHeartbeat <unknown \\w+> .*: GROUP_ID_NOT_FOUND / UNKNOWN_MEMBER_ID",
            "\\w*OffsetCommit <unknown member> .*: (GROUP_ID_NOT_FOUND|ILLEGAL_GENERATION) / UNKNOWN_MEMBER_ID"),
    STATIC_DOWNGRADE("Static downgrade", "JoinGroup <static downgrade> .(leader: '' / .*|members: absent / present)"),
    INTERRUPTED_REBALANCE(
            "Interrupted rebalance", "DescribeGroups <plain> .groups.members.member_assignment: '' / \\d+"),
    DESCRIPTION_FOR_OLDER_TOOLS(
            "Description for older tools",
            "DescribeGroups <consumer group> .*: (GROUP_ID_NOT_FOUND|Dead|absent|'') / \\w+"),
    RECONCILIATION("Reconciliation", "ListGroups <after a join> .groups.group_state: Reconciling / Stable"),
    REPEATED_STATIC_JOIN(
            "Repeated static join", "ConsumerGroupHeartbeat <join, again> .error_code: UNRELEASED_INSTANCE_ID / NONE"),
    COMMIT_WITHOUT_OWNERSHIP("Commit without ownership", "OffsetCommit <any partition> .*: NONE / STALE_MEMBER_EPOCH"),
    FETCH_BY_A_FORMER_MEMBER(
            "Fetch by a former member",
            "OffsetFetch <(future epoch|unknown member)> .*: (STALE_MEMBER_EPOCH|UNKNOWN_MEMBER_ID) / NONE"),
    PENDING_FIRST_OFFSET("Pending first offset", "OffsetFetch <transaction, all> .*: absent / UNSTABLE_OFFSET_COMMIT"),
    SHARE_ASSIGNMENTS("Share assignments", "ShareGroupHeartbeat <plain> .assignment: null / present"),
    SHARE_START_OFFSETS(
            "Share start offsets",
            "DescribeShareGroupOffsets <drained> .*start_offset: [1-4] / 5",
            "DescribeShareGroupOffsets <unacknowledged> .*(lag: -1 / 0|start_offset: -1 / 1)"),
    SHARE_GROUP_WITHOUT_QUEUES(
            "Share group without queues", "ShareGroupDescribe <without offsets> .*: NONE / GROUP_ID_NOT_FOUND"),
    EMPTY_SHARE_FETCHES("Empty share fetches", "ShareFetch <drained> .responses: absent / present"),
    INVALID_ACKNOWLEDGEMENTS(
            "Invalid acknowledgements",
            "ShareAcknowledge <undelivered> .*: INVALID_REQUEST / INVALID_RECORD_STATE",
            "ShareAcknowledge <unknown type> .*current_leader.*: (0|known) / -1"),
    PRODUCER_EPOCHS(
            "Producer epochs", "(InitProducerId|EndTxn|DescribeTransactions) .*producer_epoch: [1-9]\\d* / [1-9]\\d*"),
    WRONG_PRODUCER(
            "Wrong producer",
            "\\w+ <other producer> .*: INVALID_PRODUCER_ID_MAPPING / (INVALID_PRODUCER_EPOCH|PRODUCER_FENCED)",
            "\\w+ <future epoch> .*: (INVALID_PRODUCER_EPOCH|PRODUCER_FENCED) / INVALID_TXN_STATE"),
    EMPTY_TRANSACTIONS("Empty transactions", "EndTxn <no transaction> .error_code: INVALID_TXN_STATE / NONE"),
    TRANSACTION_DESCRIPTIONS(
            "Transaction descriptions",
            "DescribeTransactions .*(__groups]: absent / present|__consumer_offsets]: present / absent)",
            "DescribeTransactions .*start_time_ms: known / -1"),
    PRODUCER_DESCRIPTIONS(
            "Producer descriptions",
            "DescribeProducers .*(coordinator_epoch: 0 / -1|last_sequence: -1 / \\d+)",
            "DescribeProducers .*(last_timestamp|producer_epoch): \\d+ / \\d+");

    private final String subject;
    private final Pattern pattern;

    KnownDifference(String subject, String... patterns) {
        this.subject = subject;
        this.pattern = Pattern.compile(String.join("|", patterns));
    }

    /** The first cell of its row on the page. */
    String subject() {
        return subject;
    }

    static Optional<KnownDifference> explaining(String difference) {
        return Stream.of(values())
                .filter(known -> known.pattern.matcher(difference).matches())
                .findFirst();
    }
}
