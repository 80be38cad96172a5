package dev.balsa.mirror;

import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The commands that need the source. An instance runs one of them, on a task of its scheduler. Each throws {@link
 * MirrorException} if it cannot use one of the clusters.
 */
public final class Mirror {
    private final Supplier<MirrorContext> contexts;

    /** @param log receives lines of progress */
    public Mirror(
            Scheduler scheduler,
            Source source,
            CopyTransport transport,
            MirrorSettings settings,
            Consumer<String> log) {
        contexts = () -> {
            var tasks = new Tasks(scheduler, settings.tuning());
            var copy = new CopyCluster(tasks, transport, settings.tuning());
            return new MirrorContext(tasks, source, copy, settings, log, new TreeMap<>());
        };
    }

    /** Lists what {@link #run} would create, leave out and reject. Changes nothing. */
    public Findings plan() {
        MirrorContext context = contexts.get();
        try (var _ = context.tasks()) {
            return new Plan(context).run();
        }
    }

    /**
     * Copies, and waits out the outages of both sides. The process keeps no state, and may be killed at any time.
     *
     * @throws MirrorException once it cannot continue; it never returns
     */
    public void run() {
        MirrorContext context = contexts.get();
        try (var _ = context.tasks()) {
            new MirrorRun(context).run();
        }
    }

    /** Compares every record, the bounds, the options and the groups' positions. Stores the result for health. */
    public Findings verify() {
        return repeatIfPromoted(context -> new Verification(context, new TopicSync(context), Findings.empty()).run());
    }

    /**
     * Makes all selected mirrors writable, or none if there is a problem. Can be repeated.
     *
     * @param comparesAll whether to compare every record instead of the last ones
     */
    public Findings promote(boolean comparesAll) {
        return repeatIfPromoted(context -> new Promotion(context).run(comparesAll));
    }

    /**
     * Starts a failed command again if another one has promoted one of its topics meanwhile. The records and commits of
     * that topic's clients look like differences, and the remedy for those would delete them.
     */
    private Findings repeatIfPromoted(Function<MirrorContext, Findings> command) {
        MirrorContext context = contexts.get();
        try (var _ = context.tasks()) {
            Findings findings = command.apply(context);
            if (findings.problems().isEmpty() || !wasOvertakenByPromotion(context)) {
                return findings;
            }
        } catch (MirrorException e) {
            if (e.kind() != MirrorException.Kind.REJECTED || !wasOvertakenByPromotion(context)) {
                throw e;
            }
        }
        return repeatIfPromoted(command)
                .withNote(
                        "another command has promoted topics meanwhile, so this one started again; only `balsa mirror verify` compares promoted topics");
    }

    private boolean wasOvertakenByPromotion(MirrorContext attempt) {
        List<TopicState> mirrors =
                attempt.topics().values().stream().filter(TopicState::wasMirror).toList();
        if (mirrors.isEmpty()) {
            return false;
        }
        MirrorContext context = contexts.get();
        try (var _ = context.tasks()) {
            var latest = context.copy().mirrors();
            return mirrors.stream().anyMatch(topic -> topic.isPromotedIn(latest.get(topic.name())));
        }
    }
}
