package dev.balsa.simulation.engine;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Records a run: a hash of all events, to verify determinism, and the most recent events as text. */
public final class Trace {
    /** The node number of cluster-wide events. */
    public static final int NO_NODE = -1;

    private static final int TAIL_LINES = 400;

    private record Line(long atUs, int node, String verb, Object detail) {
        @Override
        public String toString() {
            String nodeName = node == NO_NODE ? "--" : "n" + node;
            return String.format(Locale.ROOT, "%11.6fs %s %-8s %s", atUs / 1e6, nodeName, verb, detail);
        }
    }

    private final EventQueue queue;
    private final @Nullable Consumer<String> sink;
    private final @Nullable Line[] tail = new Line[TAIL_LINES];
    private int lines;
    private long hash;

    /** @param sink receives each line as it is recorded; may be null */
    public Trace(EventQueue queue, @Nullable Consumer<String> sink) {
        this.queue = queue;
        this.sink = sink;
    }

    /**
     * @param digest represents the detail in the hash; must not depend on the JVM (no identity or enum hash codes)
     * @param detail immutable; formatted lazily
     */
    public void record(int node, String verb, long digest, Object detail) {
        count(node, verb, digest);
        Line line = new Line(queue.nowUs(), node, verb, detail);
        tail[lines++ % TAIL_LINES] = line;
        if (sink != null) {
            sink.accept(line.toString());
        }
    }

    /** Adds a frequent event to the hash without recording a line. */
    public void count(int node, String verb, long digest) {
        hash = Randomness.mix(hash + queue.nowUs());
        hash = Randomness.mix(hash ^ verb.hashCode() ^ ((long) node << 32));
        hash = Randomness.mix(hash + digest);
    }

    public long hash() {
        return hash;
    }

    /** The last events, oldest first. */
    public List<String> tail() {
        List<String> text = new ArrayList<>();
        for (int i = Math.max(0, lines - TAIL_LINES); i < lines; i++) {
            text.add(String.valueOf(tail[i % TAIL_LINES]));
        }
        return text;
    }
}
