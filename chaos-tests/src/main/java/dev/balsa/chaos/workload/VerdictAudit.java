package dev.balsa.chaos.workload;

import dev.balsa.broker.security.access.Resource;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.MigrationInvariant;
import dev.balsa.chaos.workload.SiteSnapshot.Reading;
import dev.balsa.client.TopicPartition;
import dev.balsa.mirror.Source;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Checks what the exit code 0 of a command promises, without the mirror's code. Applications may have run meanwhile, so
 * the copy must have what the source had before the command, and may have what it got until the exit.
 *
 * @param command describes it, for the messages
 * @param applications by topic
 */
record VerdictAudit(
        String command,
        MirrorScope scope,
        Sides before,
        Sides after,
        Map<String, Application> applications,
        Coverage coverage) {
    /** Both clusters at one time. */
    record Sides(SiteSnapshot source, SiteSnapshot copy) {}

    private List<String> topics() {
        return before.source().topics().keySet().stream()
                .filter(scope::hasTopic)
                .toList();
    }

    private void require(MigrationInvariant invariant, boolean holds, Supplier<String> difference) {
        invariant.require(coverage, holds, () -> command + " has exited with 0, but " + difference.get());
    }

    /** Every selected topic can be copied. */
    void checkPlan() {
        SiteSnapshot copy = before.copy();
        for (String topic : topics()) {
            boolean isFree = !copy.links().containsKey(topic)
                    && copy.partitions(topic).size()
                            <= after.source().partitions(topic).size()
                    && copy.partitions(topic).stream()
                            .allMatch(one -> copy.bounds(one).endOffset() == 0);
            require(
                    MigrationInvariant.VERDICT_PLAN,
                    isFree || (copy.isCopyOf(before.source(), topic) && !isOutdated(before, topic)),
                    () -> "the copy has another or an outdated topic " + topic);
        }
    }

    /** Whether the source has been written since the topic was promoted. */
    static boolean isOutdated(Sides sides, String topic) {
        return sides.copy().isPromoted(topic)
                && sides.source().partitions(topic).stream()
                        .anyMatch(one -> sides.source().bounds(one).endOffset()
                                > sides.copy().copiedEndOffset(one));
    }

    /** Everything selected is equal. */
    void checkEqual(boolean isPromotion) {
        topics().forEach(topic -> checkRecords(topic, isPromotion));
        before.source().positions().keySet().stream().filter(scope::has).forEach(this::checkOffset);
        if (scope.hasAcls()
                && before.source().aclChanges() == after.source().aclChanges()
                && before.copy().aclChanges() == after.copy().aclChanges()) {
            checkAccess();
        }
    }

    private void checkRecords(String topic, boolean isPromotion) {
        SiteSnapshot copy = after.copy();
        require(
                MigrationInvariant.VERDICT_RECORDS,
                copy.isCopyOf(before.source(), topic) && (!isPromotion || copy.isPromoted(topic)),
                () -> topic + " has no " + (isPromotion ? "promoted copy" : "copy"));
        for (TopicPartition partition : before.source().partitions(topic)) {
            Source.Bounds bounds = before.source().bounds(partition);
            // A transaction that is still open may commit after the promotion.
            long neededOffset = isPromotion ? bounds.endOffset() : bounds.stableOffset();
            long endOffset = copy.copiedEndOffset(partition);
            require(
                    MigrationInvariant.VERDICT_RECORDS,
                    endOffset >= neededOffset,
                    () -> partition + " is copied up to offset " + endOffset + ", and the source had " + bounds);
            long startOffset =
                    Math.min(endOffset, after.source().bounds(partition).startOffset());
            var expected = after.source().records(partition).subMap(startOffset, endOffset);
            var found = copy.records(partition).subMap(startOffset, endOffset);
            require(
                    MigrationInvariant.VERDICT_RECORDS,
                    expected.equals(found),
                    () -> "the records of " + partition + " differ: " + expected.keySet() + " and " + found.keySet());
        }
    }

    private Application application(Reading reading) {
        return Objects.requireNonNull(applications.get(reading.partition().topic()));
    }

    private void checkOffset(Reading reading) {
        long offset = before.source().offset(reading);
        long found = after.copy().offset(reading);
        if (offset == after.source().offset(reading)) {
            // An offset below the log start stands for the log start, to which a forced promotion raises it.
            long startOffset = after.copy().bounds(reading.partition()).startOffset();
            require(
                    MigrationInvariant.VERDICT_OFFSETS,
                    found == offset
                            || (found == startOffset && offset < startOffset)
                            || application(reading).hasResumed(after.copy(), reading, offset),
                    () -> reading + " has offset " + offset + " at the source and " + found + " on the copy");
        }
    }

    private void checkAccess() {
        Permissions source = after.source().permissions().asSource();
        Permissions copy = after.copy().permissions();
        Supplier<String> acls = () -> ": the source has " + source.acls() + ", and the copy " + copy.acls();
        List<Resource> mirrored = new ArrayList<>();
        for (String topic : topics()) {
            Resource resource = Resource.topic(topic);
            if (before.copy().isPromoted(topic)) {
                // Its own operators may have added ACLs since.
                require(
                        MigrationInvariant.VERDICT_ACCESS,
                        source.acls().stream()
                                .filter(acl -> Permissions.covers(acl, resource))
                                .allMatch(copy.acls()::contains),
                        () -> topic + " lacks an ACL" + acls.get());
            } else {
                mirrored.add(resource);
            }
        }
        before.source().positions().keySet().stream()
                .filter(reading -> scope.has(reading)
                        && !before.copy().isPromoted(reading.partition().topic()))
                .forEach(reading -> mirrored.add(Resource.group(reading.group())));
        mirrored.stream()
                .distinct()
                .flatMap(resource -> Permissions.rightsOn(resource).stream())
                .forEach(right -> require(
                        MigrationInvariant.VERDICT_ACCESS,
                        source.allows(right) == copy.allows(right),
                        () -> "only one side grants " + right + acls.get()));
    }

    /**
     * No group skips a record of the copy. Without an offset, or below the log start, it may reset to the end.
     *
     * @param known the positions that a mirror has had the time to see
     */
    void checkForced(Set<Reading> known) {
        for (String topic : before.copy().topics().keySet()) {
            if (scope.hasTopic(topic) && before.copy().links().containsKey(topic)) {
                require(
                        MigrationInvariant.FORCED_OFFSETS,
                        after.copy().isPromoted(topic),
                        () -> topic + " is not promoted");
            }
        }
        for (Reading reading : after.source().positions().keySet()) {
            String topic = reading.partition().topic();
            long found = after.copy().offset(reading);
            if (scope.hasTopic(topic)
                    && before.copy().isMirror(topic)
                    && before.copy().isCopyOf(before.source(), topic)
                    && (found >= 0 || known.contains(reading))) {
                long lowest = before.copy().bounds(reading.partition()).startOffset();
                long highest = application(reading).hasMoved(after.copy(), reading.group())
                        ? Long.MAX_VALUE
                        : Math.max(
                                after.source().offset(reading),
                                after.copy().bounds(reading.partition()).startOffset());
                require(
                        MigrationInvariant.FORCED_OFFSETS,
                        lowest <= found && found <= highest,
                        () -> reading + " has offset " + found + ", which is not from " + lowest + " to " + highest);
            }
        }
    }

    /** Describes what the source had before, and the copy has not received yet. */
    Optional<String> lag() {
        SiteSnapshot copy = after.copy();
        Stream<String> records = topics().stream()
                .flatMap(topic -> before.source().partitions(topic).stream())
                .filter(one -> !copy.isCopyOf(before.source(), one.topic())
                        || copy.copiedEndOffset(one)
                                < before.source().bounds(one).stableOffset())
                .map(partition -> "the records of " + partition);
        Stream<String> offsets = before.source().positions().keySet().stream()
                .filter(reading -> scope.has(reading)
                        && copy.isMirror(reading.partition().topic())
                        && !application(reading).hasMoved(copy, reading.group())
                        && copy.offset(reading) < before.source().offset(reading))
                .map(reading -> "the offset of " + reading);
        return Stream.concat(records, offsets).findFirst();
    }
}
