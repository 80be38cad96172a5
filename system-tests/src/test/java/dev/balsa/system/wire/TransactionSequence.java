package dev.balsa.system.wire;

import org.apache.kafka.common.protocol.ApiKeys;

/** Runs the transactions of one transactional id, in either version of the protocol (KIP-890). */
final class TransactionSequence {
    private static final String PRODUCER = "transactional_id: %s, producer_id: $producer, producer_epoch: $epoch, ";

    private final Pair pair;
    private final String id;
    private final String topic;
    private final String group;
    private final boolean isVersion2;
    private boolean isOpen;
    private int sequence;

    TransactionSequence(Pair pair) {
        this.pair = pair;
        this.id = pair.name("id");
        this.topic = pair.name("topic");
        this.group = pair.name("group");
        this.isVersion2 = pair.oneIn(2);
    }

    static Request init(String id) {
        return Request.of(
                ApiKeys.INIT_PRODUCER_ID,
                "transactional_id: %s, transaction_timeout_ms: 900000, producer_id: -1, producer_epoch: -1",
                id);
    }

    void run() {
        pair.onEach(side -> TopicRequests.prepare(side, topic, 1));
        pair.call(GroupRequests.find(1, id));
        pair.call(init(null).capturing("$idempotent", "producer_id"));
        pair.call(describe());
        finish(init(id));
        for (int step = 0; step < 12; step++) {
            switch (pair.below(isOpen ? 8 : 5)) {
                case 0, 1 -> write();
                case 2, 3 -> commitOffset();
                case 4 -> restart();
                default -> endTransaction();
            }
            pair.call(invalid());
            pair.call(inspection());
        }
        if (!isOpen) {
            pair.call(end().labeled("no transaction"));
        }
    }

    private void restart() {
        pair.onEach(side -> side.require(describe().capturing("$former", "producer_epoch")));
        if (pair.oneIn(3)) {
            finish(init(id).variant("same producer", "producer_id: $producer, producer_epoch: $epoch")
                    .from(3));
        } else {
            finish(init(id));
            pair.call(ofProducer().variant("fenced", "producer_epoch: $former"));
        }
    }

    private void endTransaction() {
        pair.onEach(side -> side.require(describe().capturing("$former", "producer_epoch")));
        finish(end());
        if (pair.oneIn(2)) {
            pair.call(end().variant("again", "producer_epoch: $former"));
        }
    }

    /** Sends a request that ends the open transaction, and waits for the markers. */
    private void finish(Request request) {
        if (pair.call(request.capturing("$producer", "producer_id").capturing("$epoch", "producer_epoch"))
                .has("producer_epoch")) {
            sequence = 0;
        }
        isOpen = false;
        pair.onEach(side -> side.await(
                describe(),
                found -> !Trees.values(found, "transaction_state").getFirst().startsWith("Prepare")));
    }

    private void write() {
        if (!isVersion2) {
            pair.call(addPartition());
        }
        Request produce = TopicRequests.produce(topic)
                .variant(
                        "transaction",
                        "transactional_id: %s, records: {producer_id: $producer, producer_epoch: $epoch, sequence: %s, timestamp: %s}",
                        id,
                        sequence++,
                        TopicRequests.TIMESTAMP);
        pair.call(isVersion2 ? produce.from(12) : produce.upTo(11));
        isOpen = true;
    }

    private void commitOffset() {
        if (!isVersion2) {
            pair.call(addOffsets());
        }
        Request commit = offsetCommit();
        pair.call(commit);
        isOpen = true;
        pair.call(pair.any(
                GroupRequests.ofUnknownTopic(commit),
                commit.variant("unknown partition", "partition_index: 9"),
                commit.variant("long metadata", "committed_metadata: %s", "x".repeat(4097)),
                commit.variant("unknown member", "member_id: stranger, generation_id_or_member_epoch: 1")
                        .from(3),
                commit.repeating("topics")));
    }

    private Request addPartition() {
        String fields = PRODUCER + "verify_only: false, topics: [{name: %s, partitions: [0]}]";
        return Request.of(
                ApiKeys.ADD_PARTITIONS_TO_TXN,
                fields + ", transactions: [%s]",
                id,
                topic,
                Request.json(fields, id, topic));
    }

    private Request addOffsets() {
        return Request.of(ApiKeys.ADD_OFFSETS_TO_TXN, PRODUCER + "group_id: %s", id, group);
    }

    private Request offsetCommit() {
        return ofProtocol(Request.of(
                        ApiKeys.TXN_OFFSET_COMMIT,
                        PRODUCER + "group_id: %s, " + GroupRequests.NO_MEMBER + GroupRequests.OFFSETS,
                        id,
                        group)
                .with("partition_index: %s, committed_offset: %s", pair.below(2), pair.below(100) - 20));
    }

    private Request end() {
        return ofProtocol(Request.of(ApiKeys.END_TXN, PRODUCER + "committed: %s", id, pair.oneIn(2)));
    }

    private Request ofProtocol(Request request) {
        return isVersion2 ? request.from(5) : request.upTo(4);
    }

    private Request ofProducer() {
        return pair.any(addPartition(), addOffsets(), offsetCommit(), end());
    }

    private Request invalid() {
        return pair.any(
                ofProducer().variant("future epoch", "producer_epoch: '$epoch+5'"),
                ofProducer().variant("other producer", "producer_id: $idempotent"),
                pair.any(addPartition(), addOffsets(), end()).variant("unknown id", "transactional_id: missing"),
                pair.any(init(id), addOffsets(), end()).variant("empty id", "transactional_id: ''"),
                addPartition().variant("unknown topic", "name: %s", pair.any("missing", "a b")),
                addPartition().variant("unknown partition", "partitions: [0, 9]"),
                init(id).variant("bad timeout", "transaction_timeout_ms: %s", pair.any(0, -1, 900_001)),
                init(id).variant("other producer", "producer_id: '$producer+1000000', producer_epoch: 0")
                        .from(3),
                init(id).variant("half a producer", pair.any("producer_id: '$producer+1'", "producer_epoch: 0"))
                        .from(3));
    }

    private Request describe() {
        return Request.of(ApiKeys.DESCRIBE_TRANSACTIONS, "transactional_ids: [%s]", id);
    }

    private Request inspection() {
        Request list = Request.of(
                ApiKeys.LIST_TRANSACTIONS,
                "state_filters: [], producer_id_filters: [$producer], duration_filter: -1, transactional_id_pattern: null");
        Request fetch = GroupRequests.fetch(group).variant("transaction", "require_stable: %s", pair.oneIn(4));
        return pair.any(
                describe(),
                list,
                fetch,
                fetch.variant("all", "topics: null").from(2),
                TopicRequests.producers(topic, 0).labeled("transaction"),
                list.variant(
                        "states",
                        "state_filters: [%s]",
                        pair.any("Ongoing", "Empty", "CompleteCommit", "Dead", "other")),
                list.variant(
                                "pattern",
                                "producer_id_filters: [], transactional_id_pattern: %s",
                                pair.any(pair.name(".*"), "id", "("))
                        .from(2));
    }
}
