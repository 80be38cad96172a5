package dev.balsa.mirror;

import java.util.function.Supplier;

/** Logs a line every few seconds during a long step, and none during a short one. */
final class Progress {
    static final int INTERVALS_PER_LINE = 3;

    private final MirrorContext context;
    private long loggedAtMs;

    Progress(MirrorContext context) {
        this.context = context;
        this.loggedAtMs = context.nowMs();
    }

    void log(Supplier<String> line) {
        if (context.nowMs() - loggedAtMs >= INTERVALS_PER_LINE * context.intervalMs()) {
            loggedAtMs = context.nowMs();
            context.log().accept(line.get());
        }
    }
}
