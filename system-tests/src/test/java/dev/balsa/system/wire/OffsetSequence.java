package dev.balsa.system.wire;

/** Commits, fetches and deletes the offsets of a group without members. */
final class OffsetSequence {
    private OffsetSequence() {}

    static void run(Pair pair) {
        String group = pair.name("group");
        Request fetch = GroupRequests.fetch(group);
        Request delete = GroupRequests.deleteOffset(group);
        for (int step = 0; step < 12; step++) {
            Request commit = GroupRequests.commit(group)
                    .with(
                            "partition_index: %s, committed_offset: %s, committed_leader_epoch: %s, committed_metadata: %s",
                            pair.below(3), pair.below(100), pair.any(-1, 0, 5), pair.any("", "note", null));
            pair.call(
                    pair.oneIn(3)
                            ? commit
                            : pair.any(
                                    GroupRequests.find(0, group),
                                    commit.repeating("topics"),
                                    GroupRequests.ofUnknownTopic(commit),
                                    commit.variant("unknown partition", "partition_index: %s", pair.any(-1, 9)),
                                    commit.variant(
                                            "unknown member", "member_id: stranger, generation_id_or_member_epoch: 1"),
                                    commit.variant("former member", "member_id: stranger"),
                                    commit.variant("no topics", "topics: []"),
                                    GroupRequests.ofUnknownTopic(fetch),
                                    fetch.variant("unknown partition", "partition_indexes: [9]"),
                                    fetch.variant("no topics", "topics: []"),
                                    fetch.repeating("topics", "groups"),
                                    GroupRequests.ofUnknownTopic(delete),
                                    delete.variant("unknown partition", "partition_index: 9"),
                                    GroupRequests.describe(group).repeating("groups"),
                                    GroupRequests.delete(group).repeating("groups_names")));
            pair.call(GroupRequests.ofOutsider(pair, group));
        }
        Request commit = GroupRequests.commit(group);
        pair.call(commit.variant("long metadata", "committed_metadata: %s", "x".repeat(pair.any(4096, 4097))));
        pair.call(commit.variant(
                "negative offset", "committed_offset: %s, committed_metadata: note", pair.any(-1, -2, -1001)));
        pair.call(fetch.labeled("negative offset"));
        pair.call(fetch.variant("negative offset", "topics: null").from(2));
        String unusual = pair.any("", group + "x".repeat(250));
        pair.call(pair.any(GroupRequests.find(0, unusual), GroupRequests.fetch(unusual), GroupRequests.commit(unusual))
                .labeled("unusual group id"));
    }
}
