package dev.balsa.system.group;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Checks a run for violations of the consumer group guarantees. */
public final class GroupChecker {
    private static final int MAX_FINDINGS = 30;

    private final GroupHistory run;
    private final List<Ownership> ownerships;
    private final List<String> findings = new ArrayList<>();

    private GroupChecker(GroupHistory run) {
        this.run = run;
        this.ownerships = run.ownerships();
    }

    /** Returns the violations; empty if there are none. */
    public static List<String> findings(GroupHistory run) {
        GroupChecker checker = new GroupChecker(run);
        for (int partition = 0; partition < run.ends().length; partition++) {
            int number = partition;
            List<Ownership> owners = checker.ownerships.stream()
                    .filter(ownership -> ownership.partition() == number)
                    .toList();
            checker.everyRecordIsRead(partition, owners);
            checker.readsAreConsecutive(owners);
            checker.noEpochHasTwoReaders(owners);
            checker.noMomentHasTwoReaders(owners);
        }
        checker.committedOffsetsDoNotRegress();
        checker.onlyPausedMembersAreEvicted();
        checker.replacedMembersAreFenced();
        return List.copyOf(checker.findings);
    }

    private void everyRecordIsRead(int partition, List<Ownership> owners) {
        List<MemberEvent.Read> reads = owners.stream()
                .flatMap(owner -> owner.reads().stream())
                .sorted(Comparator.comparingLong(MemberEvent.Read::firstOffset))
                .toList();
        long next = 0;
        for (MemberEvent.Read read : reads) {
            if (read.firstOffset() > next) {
                report("lost: offsets " + next + " to " + (read.firstOffset() - 1) + " of partition " + partition
                        + " were never consumed");
            }
            next = Math.max(next, read.lastOffset() + 1);
        }
        if (next < run.ends()[partition]) {
            report("lost: partition " + partition + " ends at " + run.ends()[partition] + ", but no member read from "
                    + next + " on");
        }
    }

    private void readsAreConsecutive(List<Ownership> owners) {
        for (Ownership owner : owners) {
            if (owner.isUnassigned()) {
                report("not assigned: " + owner + " was read");
            }
            for (int i = 1; i < owner.reads().size(); i++) {
                long expected = owner.reads().get(i - 1).lastOffset() + 1;
                long actual = owner.reads().get(i).firstOffset();
                if (actual != expected) {
                    report((actual > expected ? "skipped: " : "repeated: ") + owner + " got " + actual + " where "
                            + expected + " was expected");
                }
            }
        }
    }

    /**
     * Epochs are unique within the group, and a partition's next owner has a later epoch than any read of the previous
     * one.
     */
    private void noEpochHasTwoReaders(List<Ownership> owners) {
        List<Ownership> inOrder = owners.stream()
                .sorted(Comparator.comparingLong(Ownership::epoch).thenComparingLong(Ownership::fromNanos))
                .toList();
        for (int i = 0; i < inOrder.size(); i++) {
            for (int j = i + 1;
                    j < inOrder.size()
                            && inOrder.get(j).epoch() <= inOrder.get(i).lastEpoch();
                    j++) {
                // A member that wrongly assumed it was evicted continues in the same epoch.
                if (!inOrder.get(j).member().equals(inOrder.get(i).member())) {
                    report("two readers of one generation: " + inOrder.get(i) + ", and " + inOrder.get(j));
                }
            }
        }
    }

    /**
     * An owner must stop before the next one starts, unless it was paused. Epochs fence a process that resumes late.
     */
    private void noMomentHasTwoReaders(List<Ownership> owners) {
        for (Ownership first : owners) {
            long stoppedNanos = first.end() == Ownership.End.REVOKED ? first.endNanos() : first.lastReadNanos();
            for (Ownership second : owners) {
                boolean isOverlap = !second.equals(first)
                        && first.fromNanos() <= second.fromNanos()
                        && second.fromNanos() < stoppedNanos
                        && !first.member().wasPaused(first.fromNanos(), stoppedNanos);
                if (isOverlap) {
                    report("two readers at a time: " + first + " had not stopped, and " + second + " began "
                            + TimeUnit.NANOSECONDS.toMicros(stoppedNanos - second.fromNanos()) + " us before");
                }
            }
        }
    }

    private void committedOffsetsDoNotRegress() {
        long[] highest = new long[run.ends().length];
        Arrays.fill(highest, -1);
        for (GroupHistory.Sample sample : run.committed()) {
            for (int partition = 0; partition < highest.length; partition++) {
                long offset = sample.offsets()[partition];
                if (offset < highest[partition]) {
                    report("committed offset of partition " + partition + " went back from " + highest[partition]
                            + " to " + offset);
                }
                highest[partition] = Math.max(highest[partition], offset);
            }
        }
        for (int partition = 0; partition < highest.length; partition++) {
            if (Math.max(0, highest[partition]) != run.ends()[partition]) {
                report("committed offset of partition " + partition + " reached " + highest[partition] + ", its end is "
                        + run.ends()[partition]);
            }
        }
    }

    /** Neither coordinator failover nor other members' actions may evict a member. */
    private void onlyPausedMembersAreEvicted() {
        for (MemberHistory member : run.members()) {
            for (MemberEvent event : member.events()) {
                boolean isEvicted = event instanceof MemberEvent.Lost || event instanceof MemberEvent.Fenced;
                if (isEvicted && !member.wasPaused(event.atNanos() - 2 * run.sessionNanos(), event.atNanos())) {
                    report("evicted: " + member.name() + " wrote " + event.line() + " though it was never paused");
                }
            }
        }
    }

    /**
     * A member replaced while paused beyond its session may finish its current poll on resuming, but must receive
     * nothing more.
     */
    private void replacedMembersAreFenced() {
        for (GroupHistory.Action action : run.actions()) {
            if (action.kind() == GroupHistory.Kind.REPLACE) {
                run.members().stream()
                        .filter(member -> member.name().equals(action.member()))
                        .forEach(this::checkFenced);
            }
        }
    }

    private void checkFenced(MemberHistory member) {
        if (member.events().stream().noneMatch(MemberEvent.Fenced.class::isInstance)) {
            report("not fenced: " + member.name() + " was replaced while paused but received no fencing error");
        }
        long wokeNanos =
                member.pauses().isEmpty() ? 0 : member.pauses().getLast().toNanos();
        long polls = member.events().stream()
                .filter(event -> event instanceof MemberEvent.Read && event.atNanos() > wokeNanos)
                .mapToLong(MemberEvent::atNanos)
                .distinct()
                .count();
        if (polls > 1) {
            report("kept reading: " + member.name() + " was replaced while paused, and " + polls
                    + " polls returned records after it resumed");
        }
    }

    private void report(String finding) {
        if (findings.size() < MAX_FINDINGS) {
            findings.add(finding);
        }
    }
}
