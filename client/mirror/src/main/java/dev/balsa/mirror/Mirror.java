package dev.balsa.mirror;

import java.util.List;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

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
        return repeatIfPromoted(
                (context, _) ->
                        new Verification(context, new TopicSync(context), new Assessment(context.settings())).run(),
                List.of());
    }

    /**
     * Makes all selected mirrors writable, or none if there is a problem. Can be repeated.
     *
     * @param comparesAll whether to compare every record instead of the last ones
     */
    public Findings promote(boolean comparesAll) {
        return repeatIfPromoted((context, overtaken) -> new Promotion(context).run(comparesAll, overtaken), List.of());
    }

    /**
     * Starts a command again if another one has promoted one of its topics meanwhile. Its remaining steps have skipped
     * that topic, or have taken the records and commits of its clients for differences, whose remedy would delete them.
     *
     * @param overtaken the state in which earlier attempts have left such topics; the command receives it
     */
    private Findings repeatIfPromoted(
            BiFunction<MirrorContext, List<TopicState>, Findings> command, List<TopicState> overtaken) {
        MirrorContext context = contexts.get();
        List<TopicState> promoted;
        try (var _ = context.tasks()) {
            Findings findings = command.apply(context, overtaken);
            try {
                promoted = promotedDuring(context);
            } catch (MirrorException e) {
                return findings.withProblem("cannot tell whether another command has promoted topics meanwhile: "
                        + e.getMessage() + "; repeat this command before you delete a topic");
            }
            if (promoted.isEmpty()) {
                return findings;
            }
        } catch (MirrorException e) {
            promoted = e.kind() == MirrorException.Kind.REJECTED ? promotedDuring(context) : List.of();
            if (promoted.isEmpty()) {
                throw e;
            }
        }
        return repeatIfPromoted(
                        command,
                        Stream.concat(overtaken.stream(), promoted.stream()).toList())
                .withNote("another command has promoted topics meanwhile, so this one started again");
    }

    private List<TopicState> promotedDuring(MirrorContext attempt) {
        List<TopicState> mirrors =
                attempt.topics().values().stream().filter(TopicState::wasMirror).toList();
        if (mirrors.isEmpty()) {
            return List.of();
        }
        MirrorContext context = contexts.get();
        try (var _ = context.tasks()) {
            var latest = context.copy().mirrors();
            return mirrors.stream()
                    .filter(topic -> topic.isPromotedIn(latest.get(topic.name())))
                    .toList();
        }
    }
}
