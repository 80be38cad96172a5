package dev.balsa.mirror;

import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The commands that need the source. An instance runs one of them, on a task of its scheduler. Each throws {@link
 * MirrorException} if it cannot use one of the clusters.
 */
public final class Mirror {
    private final Tasks tasks;
    private final MirrorContext context;

    /** @param log receives lines of progress */
    public Mirror(
            Scheduler scheduler,
            Source source,
            CopyTransport transport,
            MirrorSettings settings,
            Consumer<String> log) {
        tasks = new Tasks(scheduler, settings.tuning());
        context = new MirrorContext(
                tasks, source, new CopyCluster(tasks, transport, settings.tuning()), settings, log, new TreeMap<>());
    }

    /** Lists what {@link #run} would create, leave out and reject. Changes nothing. */
    public Findings plan() {
        try (tasks) {
            return new Plan(context).run();
        }
    }

    /**
     * Copies, and waits out the outages of both sides. The process keeps no state, and may be killed at any time.
     *
     * @throws MirrorException once it cannot continue; it never returns
     */
    public void run() {
        try (tasks) {
            new MirrorRun(context).run();
        }
    }

    /** Compares every record, the bounds, the options and the groups' positions. Stores the result for health. */
    public Findings verify() {
        try (tasks) {
            return new Verification(context, new TopicSync(context), Findings.empty()).run();
        }
    }

    /**
     * Makes all selected mirrors writable, or none if there is a problem. Can be repeated.
     *
     * @param comparesAll whether to compare every record instead of the last ones
     */
    public Findings promote(boolean comparesAll) {
        try (tasks) {
            return new Promotion(context).run(comparesAll);
        }
    }
}
