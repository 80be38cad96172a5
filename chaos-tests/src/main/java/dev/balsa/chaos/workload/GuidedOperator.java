package dev.balsa.chaos.workload;

import dev.balsa.broker.security.access.Acl;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.chaos.coverage.MigrationEvent;
import dev.balsa.chaos.coverage.MigrationInvariant;
import dev.balsa.chaos.workload.Migration.Invocation;
import dev.balsa.chaos.workload.Migration.Verb;
import dev.balsa.chaos.workload.SiteSnapshot.Reading;
import dev.balsa.chaos.workload.VerdictAudit.Sides;
import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Completes a migration from any state, as the guides say. Each of its commands must succeed in the end. */
final class GuidedOperator {
    private static final int MAX_ATTEMPTS = 4;

    /** A few rounds of a mirror, but less than its offsets may wait for transactions. */
    private static final long NOTICE_MS = 3_000;

    private final Migration migration;
    private final Randomness random;
    private final boolean hasAcls;
    private final NavigableSet<String> movedGroups = new TreeSet<>();

    GuidedOperator(Migration migration, boolean hasAcls) {
        this.migration = migration;
        this.random = migration.random;
        this.hasAcls = hasAcls;
    }

    /** Moves all applications to the copy. */
    void finish() {
        migration.heal();
        List<Application> remaining = new ArrayList<>(migration.unmoved());
        if (!remaining.isEmpty()) {
            migration.stopMirror(migration.source);
            migration.stopMirror(migration.copy);
            deleteUnusableCopies(remaining);
            require(Verb.PLAN, remaining);
            if (random.chance(0.4)) {
                random.pick(remaining).startTransactions();
            }
            migration.startMirror(scope(remaining));
            if (random.chance(0.25)) {
                failOver(remaining);
            } else {
                migration.awaitCopied(migration.snapshot(), scope(remaining), MigrationInvariant.OFFSETS_FLOW);
                moveInStages(remaining);
            }
        }
        migration.applications.values().forEach(application -> application.start(migration.copy, migration.copy));
    }

    /** Those are promoted by a rehearsal, copies of other topics, or overtaken by the source's retention. */
    private void deleteUnusableCopies(List<Application> applications) {
        Sides sides = migration.snapshot();
        for (Application application : applications) {
            String topic = application.topic;
            boolean isUsable = sides.copy().isMirror(topic)
                    && sides.copy().isCopyOf(sides.source(), topic)
                    && sides.source().partitions(topic).stream()
                            .allMatch(one -> sides.copy().bounds(one).endOffset()
                                    >= sides.source().bounds(one).startOffset());
            if (!isUsable) {
                migration.copy.deleteTopic(topic);
            }
            application.start(migration.source, isUsable ? application.consumerSite : migration.source);
        }
    }

    private void failOver(List<Application> applications) {
        migration.coverage.count(MigrationEvent.DISASTERS);
        Set<Reading> known = migration.snapshot().source().positions().keySet().stream()
                .filter(scope(applications)::has)
                .collect(Collectors.toSet());
        migration.work(NOTICE_MS + random.between(0, 3_000));
        migration.stopMirror(migration.copy);
        require(Verb.PROMOTE_FORCE, applications, known);
    }

    /** Each promotion also selects the topics of the earlier stages. */
    private void moveInStages(List<Application> applications) {
        random.shuffle(applications);
        for (int moved = 0; moved < applications.size(); ) {
            List<Application> stage = applications.subList(moved, random.between(moved + 1, applications.size()));
            moved += stage.size();
            List<Application> selected = applications.subList(0, moved);
            if (random.chance(0.2)) {
                moveConsumersFirst(stage.getFirst());
            }
            stage.forEach(Application::stop);
            if (random.chance(0.3)) {
                stage.forEach(application -> migration.source.setAcl(Permissions.closing(application.topic), true));
            }
            if (moved == applications.size() && random.chance(0.5)) {
                require(Verb.VERIFY, selected);
            }
            require(random.chance(0.5) ? Verb.PROMOTE : Verb.PROMOTE_VERIFY, selected);
            stage.forEach(application -> application.start(migration.copy, migration.copy));
            if (random.chance(0.5)) {
                revokeAtSource(stage.getFirst().topic);
            }
            migration.work(random.between(0, 2_500));
        }
    }

    private void moveConsumersFirst(Application application) {
        migration.coverage.count(MigrationEvent.CONSUMERS_FIRST);
        application.consumes = false;
        migration.awaitCopied(migration.snapshot(), scope(List.of(application)), MigrationInvariant.OFFSETS_FLOW);
        application.start(migration.source, migration.copy);
        migration.work(2_000);
    }

    /** Tidies up the old cluster, which must not affect the new one. */
    private void revokeAtSource(String topic) {
        for (Acl acl : migration.source.permissions().asSource().acls()) {
            if (Permissions.covers(acl, Resource.topic(topic)) && random.chance(0.7)) {
                migration.coverage.count(MigrationEvent.REVOCATIONS_AFTER_PROMOTIONS);
                migration.source.setAcl(acl, false);
            }
        }
    }

    private MirrorScope scope(List<Application> applications) {
        List<String> topics = applications.stream().map(one -> one.topic).toList();
        return new MirrorScope(
                topics.size() == migration.applications.size() ? List.of() : topics,
                List.of(),
                List.copyOf(movedGroups),
                hasAcls);
    }

    private void require(Verb verb, List<Application> applications) {
        require(verb, applications, Set.of());
    }

    /** The first attempt is made without the remedies, so that a false success can show. */
    private void require(Verb verb, List<Application> applications, Set<Reading> known) {
        for (int attempt = 1; ; attempt++) {
            var invocation = new Invocation(verb, scope(applications));
            boolean hasSucceeded =
                    !migration.run(List.of(invocation), () -> {}, known).isEmpty();
            if (hasSucceeded || attempt == MAX_ATTEMPTS) {
                MigrationInvariant.GUIDE_SUCCEEDS.require(
                        migration.coverage,
                        hasSucceeded,
                        () -> invocation + " keeps failing: " + migration.lastProblems());
                return;
            }
            applyRemedies(applications);
            migration.work(500);
        }
    }

    /** Does by hand only what no mirror may do. */
    private void applyRemedies(List<Application> applications) {
        SiteSnapshot copy = migration.snapshot().copy();
        for (Application application : applications) {
            application.groups.stream()
                    .filter(group -> copy.isMirror(application.topic) && application.hasMoved(copy, group))
                    .forEach(movedGroups::add);
        }
        if (hasAcls) {
            List<Acl> wanted = migration.source.permissions().asSource().acls();
            copy.permissions().acls().stream()
                    .filter(acl -> !wanted.contains(acl))
                    .forEach(acl -> migration.copy.setAcl(acl, false));
            if (!movedGroups.isEmpty() || !copy.topics().keySet().stream().allMatch(copy::isMirror)) {
                wanted.forEach(acl -> migration.copy.setAcl(acl, true));
            }
        }
    }
}
