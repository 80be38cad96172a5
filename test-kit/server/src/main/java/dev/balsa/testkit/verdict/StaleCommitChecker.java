package dev.balsa.testkit.verdict;

import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.verdict.Consumption.Commit;
import dev.balsa.testkit.verdict.Consumption.GroupPartition;
import dev.balsa.testkit.verdict.Findings.Details;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds a member that overwrites a committed offset with one that was committed before, after a rebalance or a failed
 * commit. A consumer that rewinds on purpose also reads the records again.
 */
final class StaleCommitChecker {
    private final Evidence.Snapshot evidence;
    private final Consumption consumption;
    private final Findings findings;

    StaleCommitChecker(Evidence.Snapshot evidence, Findings findings) {
        this.evidence = evidence;
        consumption = evidence.consumption();
        this.findings = findings;
    }

    void check() {
        Set<Commit> transactional = consumption.transactionalCommits();
        consumption.commits.forEach((key, all) -> check(
                key,
                all.stream().filter(commit -> !transactional.contains(commit)).toList()));
    }

    private void check(GroupPartition key, List<Commit> commits) {
        Map<Long, Commit> firstByOffset = new HashMap<>();
        for (int i = 0; i < commits.size(); i++) {
            Commit commit = commits.get(i);
            Commit original = firstByOffset.putIfAbsent(commit.offset(), commit);
            if (original == null
                    || !original.client().equals(commit.client())
                    || commits.get(i - 1).offset() <= commit.offset()) {
                continue;
            }
            Commit newer = commits.get(i - 1);
            boolean hasRebalanced = consumption.hasJoinBetween(key.group(), original.event(), newer.event());
            int until = i + 1 < commits.size() ? commits.get(i + 1).event() : Integer.MAX_VALUE;
            if ((hasRebalanced || consumption.lastFailedCommit >= original.event())
                    && !isRewind(key, newer, commit, until)) {
                report(key, newer, commit, hasRebalanced);
            }
        }
    }

    /** A read that follows a join starts at the committed offset, whatever the application had meant. */
    private boolean isRewind(GroupPartition key, Commit newer, Commit commit, int until) {
        return consumption.replays.stream()
                .anyMatch(replay -> key.equals(replay.source())
                        && replay.offset() <= commit.offset()
                        && replay.event() > newer.event()
                        && replay.event() < until
                        && !consumption.hasJoinBetween(key.group(), commit.event(), replay.event()));
    }

    private void report(GroupPartition key, Commit newer, Commit commit, boolean hasRebalanced) {
        findings.add(
                Finding.Kind.COMMIT_BEHIND,
                commit.client(),
                key.topic(),
                () -> new Details(
                        "group " + Arguments.quoted(key.group()) + " had committed offset " + newer.offset() + " of "
                                + key.topic() + "-" + key.partition()
                                + ", and a member moved it back to its earlier offset "
                                + commit.offset() + ", so the next restart or rebalance repeats records",
                        evidence.faultBefore(commit.event(), commit.client(), key.topic()),
                        hasRebalanced
                                ? "forget the offsets of partitions that are revoked or lost, and commit only assigned ones"
                                : "do not repeat a failed commit once a later one has been sent",
                        List.of(newer.event(), commit.event())));
    }
}
