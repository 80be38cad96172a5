package dev.balsa.chaos.report;

import dev.balsa.chaos.check.CheckResult;
import dev.balsa.chaos.check.FaultInterval;
import dev.balsa.chaos.check.Timeline;
import dev.balsa.chaos.check.Unavailability;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;

/**
 * Positions the shapes of the timeline, in SVG units: a time axis, labelled fault bars, and one row of traffic per
 * partition.
 */
public final class TimelineLayout {
    /** An SVG element; {@code style} is its CSS class. */
    public sealed interface Shape {}

    public record Box(String style, double x, double y, double width, double height) implements Shape {
        public Box {
            y = rounded(y);
            width = rounded(width);
            height = rounded(height);
        }
    }

    public record Line(String style, double x1, double y1, double x2, double y2) implements Shape {}

    public record Label(String style, double x, double y, String text) implements Shape {}

    public record Triangle(double x, double y) implements Shape {}

    /** Shapes that share a tooltip, which may be empty. */
    public record Group(String style, String tooltip, List<Shape> shapes) {}

    private record FaultBar(FaultInterval fault, Box bar, Label label) {}

    /** Width of one character of a fault label, which is set in a 9 px monospace font. */
    static final double CHAR_WIDTH = 5.5;

    private static final int MAX_PARTITIONS = 24;
    private static final int MAX_NAME_CHARS = 17;
    private static final int MIN_WIDTH = 1000;
    private static final int WIDTH_PER_FAULT = 16;
    private static final int LEFT_MARGIN = 120;
    private static final int RIGHT_MARGIN = 25;
    private static final int AXIS_HEIGHT = 34;
    private static final int FAULT_HEIGHT = 20;
    private static final int ROW_HEIGHT = 46;
    private static final int TRAFFIC_HEIGHT = 32;
    private static final int PHASE_LABEL_WIDTH = 60;

    private final CheckResult result;
    private final int width;
    private final double nsPerUnit;
    private final List<Group> groups = new ArrayList<>();
    private int height;

    private TimelineLayout(CheckResult result) {
        this.result = result;
        // A long run scrolls horizontally, so that every fault keeps its label.
        this.width = Math.max(MIN_WIDTH, WIDTH_PER_FAULT * result.faults().size());
        this.nsPerUnit = Math.max(1, result.statistics().durationNs()) / (double) (width - LEFT_MARGIN - RIGHT_MARGIN);
    }

    /** Lays out a run, with the {@value #MAX_PARTITIONS} partitions that were unavailable for longest. */
    public static TimelineLayout of(CheckResult result) {
        TimelineLayout layout = new TimelineLayout(result);
        layout.arrange();
        return layout;
    }

    public int width() {
        return width;
    }

    public int height() {
        return height;
    }

    /** Returns the shapes in painting order. */
    public List<Group> groups() {
        return groups;
    }

    public int omittedPartitions() {
        return Math.max(0, result.timeline().partitions().size() - MAX_PARTITIONS);
    }

    private void arrange() {
        List<FaultBar> faults = placeFaults();
        List<String> partitions = shownPartitions();
        int top = (int) faults.stream()
                        .mapToDouble(fault -> fault.bar().y())
                        .max()
                        .orElse(AXIS_HEIGHT)
                + FAULT_HEIGHT;
        height = top + partitions.size() * ROW_HEIGHT + 6;
        addAxis();
        addRowName("faults", AXIS_HEIGHT + 12);
        faults.forEach(fault -> addFault(fault, top));
        for (int row = 0; row < partitions.size(); row++) {
            addPartition(partitions.get(row), top + row * ROW_HEIGHT);
        }
        addPhasesAndExits();
    }

    private List<String> shownPartitions() {
        Map<String, Long> totals = new HashMap<>();
        result.unavailability().forEach(window -> totals.merge(window.partition(), window.lengthNs(), Long::sum));
        return result.timeline().partitions().keySet().stream()
                .sorted(Comparator.comparingLong(name -> -totals.getOrDefault(name, 0L)))
                .limit(MAX_PARTITIONS)
                .sorted()
                .toList();
    }

    /** Puts each fault in the first row where neither its bar nor its label overlaps an earlier one. */
    private List<FaultBar> placeFaults() {
        List<FaultBar> placed = new ArrayList<>();
        Map<Integer, Double> rowEnds = new HashMap<>();
        for (FaultInterval fault : result.faults()) {
            String text = fault.fault() + (fault.brokers().isEmpty() ? "" : " " + fault.brokers());
            double from = x(fault.beginNs());
            double barWidth = Math.max(2.5, x(fault.endNs()) - from);
            double labelWidth = CHAR_WIDTH * text.length();
            double labelFrom = Math.max(0, Math.min(from, width - labelWidth));
            int y = AXIS_HEIGHT;
            while (rowEnds.getOrDefault(y, 0.0) > labelFrom) {
                y += FAULT_HEIGHT;
            }
            rowEnds.put(y, Math.max(from + barWidth, labelFrom + labelWidth) + CHAR_WIDTH);
            placed.add(new FaultBar(
                    fault, new Box("bar", from, y + 11, barWidth, 5), new Label("faultname", labelFrom, y + 8, text)));
        }
        return placed;
    }

    private void addFault(FaultBar placed, int shadeTop) {
        FaultInterval fault = placed.fault();
        Box bar = placed.bar();
        String tooltip = fault.id() + " " + fault.fault() + " " + fault.target() + ", brokers " + fault.brokers()
                + ", at " + Durations.text(fault.beginNs()) + " for " + Durations.text(fault.endNs() - fault.beginNs());
        add("fault", tooltip, new Box("shade", bar.x(), shadeTop, bar.width(), height - shadeTop), bar, placed.label());
    }

    private void addAxis() {
        long stepNs = 1_000_000;
        // Steps of 1, 2, 5, 10, ... ms, until the tick labels fit.
        for (int i = 0; stepNs / nsPerUnit < PHASE_LABEL_WIDTH; i++) {
            stepNs = i % 3 == 1 ? stepNs / 2 * 5 : stepNs * 2;
        }
        for (long atNs = 0; atNs <= result.statistics().durationNs(); atNs += stepNs) {
            add("axis", "", vertical("grid", atNs), new Label("tick", x(atNs), 12, Durations.tick(atNs)));
        }
    }

    private void addRowName(String name, int y) {
        String shown = name.length() <= MAX_NAME_CHARS ? name : name.substring(0, MAX_NAME_CHARS - 1) + "\u2026";
        add("row", name, new Label("label", LEFT_MARGIN - 8, y, shown));
    }

    private void addPartition(String name, int top) {
        int base = top + TRAFFIC_HEIGHT;
        addRowName(name, base - 12);
        for (Unavailability window : result.unavailability()) {
            if (window.partition().equals(name)) {
                double from = x(window.fromNs());
                String tooltip = name + " acknowledged nothing for " + Durations.text(window.lengthNs())
                        + (window.faults().isEmpty() ? "" : ", faults " + window.faults());
                add(
                        "gap",
                        tooltip,
                        new Box("outage", from, top, Math.max(1.5, x(window.untilNs()) - from), TRAFFIC_HEIGHT));
            }
        }
        addTraffic(Objects.requireNonNull(result.timeline().partitions().get(name)), base);
        for (Timeline.Mark mark : result.timeline().marks()) {
            if (mark instanceof Timeline.Mark.Election election
                    && election.partition().equals(name)) {
                add(
                        "election",
                        "broker " + election.broker() + " leads " + name + " in term " + election.term(),
                        new Triangle(x(election.timeNs()), base + 1));
            }
        }
    }

    private void addTraffic(Timeline.Traffic traffic, int base) {
        List<String> styles = List.of("ok", "info", "fail");
        List<long[]> series = List.of(traffic.acknowledged(), traffic.unknown(), traffic.rejected());
        long[] read = traffic.read();
        long highest = IntStream.range(0, Timeline.SLICES)
                .mapToLong(slice ->
                        series.stream().mapToLong(counts -> counts[slice]).sum())
                .reduce(1, Math::max);
        long sliceNs = result.timeline().sliceNs();
        double sliceWidth = sliceNs / nsPerUnit;
        List<Shape> shapes = new ArrayList<>();
        shapes.add(new Line("base", LEFT_MARGIN, base, width - RIGHT_MARGIN, base));
        for (int slice = 0; slice < Timeline.SLICES; slice++) {
            double x = x(slice * sliceNs);
            double top = base;
            for (int i = 0; i < series.size(); i++) {
                long count = series.get(i)[slice];
                if (count > 0) {
                    double barHeight = Math.max(0.8, (TRAFFIC_HEIGHT - 2.0) * count / highest);
                    top -= barHeight;
                    shapes.add(new Box(styles.get(i), x, top, Math.max(0.4, sliceWidth - 0.4), barHeight));
                }
            }
            if (read[slice] > 0) {
                shapes.add(new Box("read", x, base + 2, sliceWidth, 3));
            }
        }
        groups.add(new Group("traffic", "", shapes));
    }

    private void addPhasesAndExits() {
        double labelEnd = 0;
        for (Timeline.Mark mark : result.timeline().marks()) {
            double x = x(mark.timeNs());
            if (mark instanceof Timeline.Mark.Phase phase) {
                String name = phase.phase().name().toLowerCase(Locale.ROOT).replace('_', ' ');
                add("axis", name + " at " + Durations.text(mark.timeNs()), vertical("phase", mark.timeNs()));
                if (x >= labelEnd && x + PHASE_LABEL_WIDTH < width) {
                    add("axis", "", new Label("phasename", rounded(x + 3), 26, name));
                    labelEnd = x + PHASE_LABEL_WIDTH;
                }
            } else if (mark instanceof Timeline.Mark.Exit exit && !exit.isExpected()) {
                add("exit", "broker " + exit.broker() + " exited unexpectedly", vertical("crash", mark.timeNs()));
            }
        }
    }

    private void add(String style, String tooltip, Shape... shapes) {
        groups.add(new Group(style, tooltip, List.of(shapes)));
    }

    private Line vertical(String style, long timeNs) {
        return new Line(style, x(timeNs), 16, x(timeNs), height);
    }

    private double x(long timeNs) {
        return rounded(LEFT_MARGIN + timeNs / nsPerUnit);
    }

    private static double rounded(double value) {
        return Math.rint(value * 10) / 10;
    }
}
