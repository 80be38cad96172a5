package dev.balsa.chaos.workload;

import dev.balsa.broker.security.access.Acl;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.MigrationEvent;
import dev.balsa.chaos.coverage.MigrationInvariant;
import dev.balsa.chaos.workload.Migration.Invocation;
import dev.balsa.chaos.workload.Migration.Verb;
import dev.balsa.chaos.workload.VerdictAudit.Sides;
import dev.balsa.client.TopicPartition;
import dev.balsa.mirror.Source;
import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Moves applications between two clusters, up to three times. Each move begins with random commands, changes and
 * mistakes, after which any command may fail. A {@link GuidedOperator} then completes it.
 */
public final class RandomOperator {
    private static final int MAX_PARTITIONS = 3;
    private static final List<Verb> PROMOTIONS =
            List.of(Verb.PROMOTE, Verb.PROMOTE, Verb.PROMOTE_VERIFY, Verb.PROMOTE_VERIFY, Verb.PROMOTE_FORCE);

    /** Long enough for a mirror to notice a change of either side, and to report it. */
    private static final long REPORT_MS = 5_000;

    private final Migration migration;
    private final Randomness random;
    private final Coverage coverage;
    private final boolean hasAcls;
    private final boolean hasFaults;
    private final List<Runnable> steps = new ArrayList<>();

    public RandomOperator(Site source, Site copy, Randomness random, Coverage coverage) {
        this.migration = new Migration(source, copy, random, coverage);
        this.random = random;
        this.coverage = coverage;
        this.hasAcls = random.chance(0.8);
        this.hasFaults = random.chance(0.5);
        offer(5, () -> promote(scope()));
        offer(3, () -> migration.run(random.chance(0.6) ? Verb.VERIFY : Verb.PLAN, scope()));
        offer(1, this::checkStatus);
        offer(2, this::startMirror);
        offer(1, () -> migration.stopMirror(migration.copy));
        offer(4, this::changeAcl);
        offer(1, this::addApplication);
        offer(1, () -> migration.interrupt(new Invocation(random.pick(PROMOTIONS), scope())));
        offer(1, () -> random.pick(List.copyOf(migration.applications.values())).produce(migration.source));
        offerForUnmoved(1, Application::startTransactions);
        offerForUnmoved(2, this::moveConsumers);
        offerForUnmoved(1, this::deleteCopy);
        offerForUnmoved(2, this::changeTopic);
        offer(hasFaults ? 2 : 0, this::crashBroker);
    }

    private void offer(int weight, Runnable step) {
        steps.addAll(Collections.nCopies(weight, step));
    }

    private void offerForUnmoved(int weight, Consumer<Application> step) {
        offer(weight, () -> {
            if (!migration.unmoved().isEmpty()) {
                step.accept(random.pick(migration.unmoved()));
            }
        });
    }

    /** Runs on a task of the sites' operator process. */
    public void run() {
        IntStream.range(0, 3).forEach(_ -> addApplication());
        IntStream.range(0, random.between(3, 8)).forEach(_ -> migration.source.setAcl(Permissions.draw(random), true));
        migration.work(2_000);
        for (int moves = random.between(1, 3); moves > 0; moves--) {
            if (random.chance(0.9)) {
                startMirror();
            }
            for (int left = random.between(3, 12); left > 0; left--) {
                migration.hasLateRequests = hasFaults;
                random.pick(steps).run();
                migration.work(random.between(0, 1_200));
            }
            new GuidedOperator(migration, hasAcls).finish();
            migration.work(1_500);
            if (moves > 1) {
                failBack();
            }
        }
        var _ = migration.snapshot();
    }

    /** Usually that of the running mirror, as the guide says. */
    private MirrorScope scope() {
        return migration.mirrored().filter(_ -> random.chance(0.6)).orElseGet(() -> MirrorScope.draw(random, hasAcls));
    }

    private void startMirror() {
        migration.startMirror(MirrorScope.draw(random, hasAcls));
        migration.work(random.between(0, 3_000));
    }

    private void failBack() {
        coverage.count(MigrationEvent.FAILBACKS);
        migration.reverse();
        if (!forgets(MigrationEvent.FORGOTTEN_MIRRORS)) {
            migration.stopMirror(migration.source);
        }
        for (String topic : migration.applications.keySet()) {
            if (!forgets(MigrationEvent.FORGOTTEN_TOPICS)) {
                migration.copy.deleteTopic(topic);
                migration.copy.setAcl(Permissions.closing(topic), false);
            }
        }
    }

    private boolean forgets(MigrationEvent step) {
        boolean forgets = random.chance(0.15);
        coverage.count(step, forgets ? 1 : 0);
        return forgets;
    }

    private void promote(MirrorScope scope) {
        List<Invocation> invocations = new ArrayList<>(List.of(new Invocation(random.pick(PROMOTIONS), scope)));
        if (random.chance(0.25)) {
            coverage.count(MigrationEvent.OVERLAPPING_PROMOTIONS);
            invocations.add(new Invocation(random.pick(PROMOTIONS), scope()));
        }
        List<Application> stopped = migration.unmoved().stream()
                .filter(one -> invocations.stream()
                        .anyMatch(invocation -> invocation.scope().hasTopic(one.topic)))
                .toList();
        stopped.forEach(Application::stop);
        if (!stopped.isEmpty() && forgets(MigrationEvent.FORGOTTEN_CLIENTS)) {
            Application forgotten = random.pick(stopped);
            forgotten.produces = random.chance(0.5);
            forgotten.consumes = !forgotten.produces;
        }
        List<Invocation> succeeded = migration.run(invocations, this::disturbCommand, Set.of());
        boolean isRehearsal = !succeeded.isEmpty() && random.chance(0.5);
        coverage.count(MigrationEvent.REHEARSALS, isRehearsal ? 1 : 0);
        SiteSnapshot copy = migration.snapshot().copy();
        for (Application application : stopped) {
            if (!isRehearsal
                    && copy.isPromoted(application.topic)
                    && succeeded.stream()
                            .anyMatch(invocation -> invocation.scope().hasTopic(application.topic))) {
                boolean consumersStay = application.consumerSite == migration.source && random.chance(0.3);
                coverage.count(MigrationEvent.PRODUCERS_FIRST, consumersStay ? 1 : 0);
                application.start(migration.copy, consumersStay ? migration.source : migration.copy);
            } else {
                application.start(migration.source, application.consumerSite);
            }
        }
        if (isRehearsal && random.chance(0.5)) {
            // Some consumers commit, some producers write, or neither.
            migration.work(random.between(0, 1_500));
            promote(scope);
        }
    }

    private void disturbCommand() {
        if (random.chance(0.3)) {
            migration.operator.sleep(random.between(0, 700));
            random.<Runnable>pick(List.of(this::changeAcl, hasFaults ? this::crashBroker : this::changeAcl))
                    .run();
        }
    }

    /** If it exits with 0, everything that the mirror selects must arrive. */
    private void checkStatus() {
        migration.heal();
        Sides before = migration.snapshot();
        migration.work(REPORT_MS);
        migration.mirrored().ifPresent(scope -> {
            if (migration.run(Verb.STATUS, scope)) {
                migration.awaitCopied(before, scope, MigrationInvariant.VERDICT_STATUS);
            }
        });
    }

    private void changeAcl() {
        Site site = random.chance(0.8) ? migration.source : migration.copy;
        for (int left = random.between(1, 3); left > 0; left--) {
            List<Acl> acls = site.permissions().acls();
            boolean revokes = !acls.isEmpty() && random.chance(0.5);
            site.setAcl(revokes ? random.pick(acls) : Permissions.draw(random), !revokes);
        }
    }

    private void addApplication() {
        if (migration.applications.size() < Application.TOPICS.size()) {
            String topic = Application.TOPICS.get(migration.applications.size());
            var application = new Application(topic, migration.source, random, coverage);
            if (random.chance(0.08)) {
                coverage.count(MigrationEvent.NAME_CLASHES);
                migration.copy.createTopic(topic, 1);
                application.produce(migration.copy);
            }
            migration.source.createTopic(topic, random.between(1, 2));
            application.produce(migration.source);
            migration.applications.put(topic, application);
        }
    }

    /** Does not wait for their offsets, and may move them back. */
    private void moveConsumers(Application application) {
        boolean moves = application.consumerSite == migration.source && migration.copy.topic(application.topic) != null;
        coverage.count(MigrationEvent.CONSUMERS_FIRST, moves ? 1 : 0);
        application.start(migration.source, moves ? migration.copy : migration.source);
    }

    /** Ends a rehearsal or a trial. The mirror may have to be restarted, which is left to chance. */
    private void deleteCopy(Application application) {
        application.start(migration.source, migration.source);
        migration.copy.deleteTopic(application.topic);
    }

    private void changeTopic(Application application) {
        Site source = migration.source;
        if (random.chance(0.2)) {
            application.stop();
            source.deleteTopic(application.topic);
            source.createTopic(application.topic, random.between(1, 2));
            application.produce(source);
            application.start(source, source);
        } else if (random.chance(0.3) && source.partitions(application.topic) < MAX_PARTITIONS) {
            source.addPartition(application.topic);
        } else {
            TopicPartition partition = application.partition(source);
            Source.Bounds bounds = source.bounds(partition);
            source.deleteRecords(partition, random.between(bounds.startOffset(), bounds.stableOffset()));
        }
    }

    private void crashBroker() {
        coverage.count(MigrationEvent.BROKERS_KILLED);
        random.pick(List.of(migration.source, migration.copy)).crashBroker(random.between(100, 2_500));
    }
}
