package dev.balsa.bench.growth;

import dev.balsa.bench.runner.Report;
import dev.balsa.bench.runner.Trial;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Named series of measurements over time. Not thread-safe. */
final class Curves {
    private static final int WIDTH = 720;
    private static final int PLOT_WIDTH = 630;
    private static final int PLOT_HEIGHT = 80;
    private static final int PANEL_HEIGHT = 135;

    private record Point(double minute, double value) {}

    private final Map<String, List<Point>> series = new LinkedHashMap<>();
    private double lastMinute;

    /** @param name ends with the unit */
    void add(String name, double minute, double value) {
        series.computeIfAbsent(name, _ -> new ArrayList<>()).add(new Point(minute, value));
        lastMinute = Math.max(lastMinute, minute);
    }

    /** Reports the mean of each third of a curve. The first includes the time before expiry sets in. */
    void addTrends(Trial trial) {
        series.forEach((name, points) -> {
            for (int third = 0; third < 3; third++) {
                trial.add(
                        name + ", mean of third " + (third + 1),
                        points.subList(points.size() * third / 3, points.size() * (third + 1) / 3).stream()
                                .mapToDouble(Point::value)
                                .average()
                                .orElseThrow());
            }
        });
    }

    /** Draws one panel per curve. All axes start at zero. */
    String svg() {
        StringBuilder panels = new StringBuilder();
        int top = 30;
        for (Map.Entry<String, List<Point>> curve : series.entrySet()) {
            panels.append(panel(curve.getKey(), curve.getValue(), top));
            top += PANEL_HEIGHT;
        }
        return String.format(Locale.ROOT, """
            <svg xmlns="http://www.w3.org/2000/svg" width="%1$d" height="%2$d" viewBox="0 0 %1$d %2$d" role="img" \
            font-family="sans-serif" font-size="13" fill="#1f2933">
            <title>Resource use of a broker over time</title>
            <rect width="100%%" height="100%%" fill="#ffffff"/>
            %3$s</svg>
            """, WIDTH, top - 20, panels);
    }

    private String panel(String name, List<Point> points, int top) {
        double largest = points.stream().mapToDouble(Point::value).max().orElseThrow();
        String line = points.stream()
                .map(point -> Math.round(PLOT_WIDTH * point.minute() / lastMinute) + ","
                        + Math.round(PLOT_HEIGHT * (1 - point.value() / largest)))
                .collect(Collectors.joining(" "));
        return String.format(
                Locale.ROOT, """
            <g transform="translate(65 %1$d)">
            <text y="-10">%2$s</text>
            <path d="M0 0V%4$dH%3$d" fill="none" stroke="#adb5bd"/>
            <text x="-6" y="5" text-anchor="end">%5$s</text>
            <text x="-6" y="%4$d" text-anchor="end">0</text>
            <text x="%3$d" y="%4$d" dy="15" text-anchor="end">%6$.0f min</text>
            <polyline points="%7$s" fill="none" stroke="#0b7285" stroke-width="2"/>
            </g>
            """, top, name, PLOT_WIDTH, PLOT_HEIGHT, Report.format(largest), lastMinute, line);
    }
}
