package dev.balsa.testkit.verdict;

import gg.jte.ContentType;
import gg.jte.TemplateEngine;
import gg.jte.output.StringOutput;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The HTML page of a verdict: its findings, a chart with one row per client, and the events. Self-contained. */
public final class TimelinePage {
    public static final int WIDTH = 1_000;
    public static final int LABEL_WIDTH = 190;
    public static final int ROW_HEIGHT = 24;

    private static final int MAX_EVENTS = 1_000;
    private static final int MAX_ROWS = 20;
    private static final int NEIGHBOURS = 10;
    private static final int TICKS = 5;

    /**
     * A run of {@code balsa test}, whose result also depends on the program.
     *
     * @param result as in the table
     * @param command repeats the run
     * @param output the end of the program's output
     */
    public record Run(String name, String result, boolean isFailed, String detail, String command, String output) {}

    private final Verdict verdict;
    private final @Nullable Run run;
    private final int total;
    private final Set<Integer> cited = new HashSet<>();
    private final List<Event> shown;
    private final List<String> rows;
    private final long firstMs;
    private final long spanMs;

    private TimelinePage(Checkers.Result result, @Nullable Run run) {
        this.run = run;
        verdict = result.verdict();
        List<Event> events = result.events();
        total = events.size();
        Stream.concat(verdict.findings().stream(), verdict.allowed().stream())
                .forEach(finding -> cited.addAll(finding.events()));
        // A long test shows the evidence with its surroundings, then the faults, then its beginning.
        shown = Stream.of(
                        cited.stream()
                                .flatMap(id -> IntStream.rangeClosed(id - NEIGHBOURS, id + NEIGHBOURS)
                                        .boxed()),
                        events.stream()
                                .filter(event -> event.kind() == Event.Kind.FAULT || event.kind() == Event.Kind.PROCESS)
                                .map(Event::id),
                        events.stream().map(Event::id))
                .flatMap(ids -> ids)
                .filter(id -> id >= 0 && id < total)
                .distinct()
                .limit(MAX_EVENTS)
                .sorted()
                .map(events::get)
                .toList();
        rows = Stream.concat(Stream.of(Event.FAULTS), shown.stream().map(Event::actor))
                .distinct()
                .limit(MAX_ROWS)
                .toList();
        firstMs = shown.isEmpty() ? 0 : shown.getFirst().atMs();
        // A late recovery would squeeze the requests into a corner, so it is drawn at the edge.
        spanMs = shown.stream()
                .filter(event -> event.kind() != Event.Kind.RECOVERY)
                .mapToLong(event -> event.atMs() - firstMs)
                .reduce(TICKS, Math::max);
    }

    public static String render(Checkers.Result result) {
        return render(result, null);
    }

    public static String render(Checkers.Result result, @Nullable Run run) {
        StringOutput page = new StringOutput();
        TemplateEngine.createPrecompiled(ContentType.Html).render("verdict.jte", new TimelinePage(result, run), page);
        return page.toString();
    }

    public Verdict verdict() {
        return verdict;
    }

    public @Nullable Run run() {
        return run;
    }

    public boolean isFailed() {
        return run == null ? !verdict.passed() : run.isFailed();
    }

    public String result() {
        return run == null
                ? (verdict.passed() ? "PASSED" : "FAILED")
                : run.result().toUpperCase(Locale.ROOT);
    }

    public List<Event> events() {
        return shown;
    }

    public int omitted() {
        return total - shown.size();
    }

    public List<String> rows() {
        return rows;
    }

    public boolean isCited(Event event) {
        return cited.contains(event.id());
    }

    /** The times at which the chart has a grid line. */
    public List<Long> ticks() {
        return LongStream.rangeClosed(0, TICKS)
                .mapToObj(tick -> firstMs + spanMs * tick / TICKS)
                .toList();
    }

    public long x(long atMs) {
        return LABEL_WIDTH + 10 + Math.min(atMs - firstMs, spanMs) * (WIDTH - LABEL_WIDTH - 40) / spanMs;
    }

    /** The middle of an actor's row. Actors beyond the last row share it. */
    public int y(String actor) {
        int row = rows.contains(actor) ? rows.indexOf(actor) : rows.size() - 1;
        return ROW_HEIGHT * row + ROW_HEIGHT / 2;
    }

    public static String label(String actor) {
        return actor.length() <= 30 ? actor : actor.substring(0, 28) + "...";
    }

    public static String seconds(long atMs) {
        return String.format(Locale.ROOT, "%.3f s", atMs / 1000.0);
    }
}
