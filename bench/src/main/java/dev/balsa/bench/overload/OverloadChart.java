package dev.balsa.bench.overload;

import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.runner.Report;
import java.io.File;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.DoubleUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Plots the medians of a report against the offered load, with a panel per metric and a line per subject. */
final class OverloadChart {
    private static final int WIDTH = 760;
    private static final int LEFT = 80;
    private static final int PLOT_WIDTH = 640;
    private static final int PLOT_HEIGHT = 140;
    private static final int PANEL_HEIGHT = 205;
    private static final int LEGEND_ROW_HEIGHT = 20;
    private static final List<String> OTHER_COLORS = List.of("#e8590c", "#7048e8", "#5c940d");

    /** @param ticks ascending, from one end of the axis to the other */
    private record Axis(List<Double> ticks, DoubleUnaryOperator scale) {
        static Axis linear(DoubleSummaryStatistics values) {
            double largest = Math.max(1, values.getMax());
            double power = Math.pow(10, Math.floor(Math.log10(largest)));
            double step = largest > 5 * power ? 2 * power : largest > 2 * power ? power : power / 2;
            return new Axis(
                    IntStream.rangeClosed(0, (int) Math.ceil(largest / step))
                            .mapToObj(i -> i * step)
                            .toList(),
                    value -> value);
        }

        static Axis logarithmic(DoubleSummaryStatistics values) {
            int from = (int) Math.floor(Math.log10(Math.min(100, values.getMin())));
            int to = (int) Math.ceil(Math.log10(Math.max(1_000, values.getMax())));
            return new Axis(
                    IntStream.rangeClosed(from, to)
                            .mapToObj(i -> Math.pow(10, i))
                            .toList(),
                    Math::log10);
        }

        long pixels(double value, int length) {
            double first = scale.applyAsDouble(ticks.getFirst());
            return Math.round(
                    length * (scale.applyAsDouble(value) - first) / (scale.applyAsDouble(ticks.getLast()) - first));
        }
    }

    private final Report report;
    private final List<Double> loads;
    private final List<String> subjects;

    OverloadChart(Report report, List<Double> loads) {
        this.report = report;
        this.loads = loads;
        this.subjects = List.copyOf(medians(loads.getFirst(), LoadSteps.OFFERED).keySet());
    }

    String svg() {
        StringBuilder body = new StringBuilder();
        int top = 22;
        for (String subject : subjects) {
            body.append(String.format(Locale.ROOT, """
                <path d="M%1$d %2$dh24" stroke="%3$s" stroke-width="3"/><text x="%1$d" y="%2$d" dx="32" dy="5">%4$s</text>
                """, LEFT, top, color(subject), name(subject)));
            top += LEGEND_ROW_HEIGHT;
        }
        top += 30;
        body.append(panel("Goodput, records/s", LoadSteps.GOODPUT, top));
        body.append(panel("Latency of the flood, p99 ms", LoadSteps.FLOOD_P99, top + PANEL_HEIGHT));
        body.append(panel("Latency of a quiet topic, p99 ms", LoadSteps.QUIET_P99, top + 2 * PANEL_HEIGHT));
        return String.format(
                Locale.ROOT, """
            <svg xmlns="http://www.w3.org/2000/svg" width="%1$d" height="%2$d" viewBox="0 0 %1$d %2$d" role="img" \
            font-family="sans-serif" font-size="13" fill="#1f2933">
            <title>Goodput and latency against offered load</title>
            <rect width="100%%" height="100%%" fill="#ffffff"/>
            %3$s<text x="50%%" y="%2$d" dy="-14" text-anchor="middle">\
            Offered load, records/s (%4$s to %5$s times each system's capacity)</text>
            </svg>
            """, WIDTH, top + 3 * PANEL_HEIGHT - 10, body, loads.getFirst(), loads.getLast());
    }

    private String panel(String title, String metric, int top) {
        Axis x = Axis.linear(range(LoadSteps.OFFERED));
        Axis y = metric.equals(LoadSteps.GOODPUT) ? Axis.linear(range(metric)) : Axis.logarithmic(range(metric));
        StringBuilder content = new StringBuilder();
        for (double tick : x.ticks()) {
            content.append(String.format(Locale.ROOT, """
                <text x="%d" y="18" text-anchor="middle">%s</text>
                """, x.pixels(tick, PLOT_WIDTH), Report.format(tick)));
        }
        for (double tick : y.ticks()) {
            content.append(
                    String.format(Locale.ROOT, """
                <path d="M0 %1$dh%2$d" stroke="#dee2e6"/><text x="-8" y="%1$d" dy="4" text-anchor="end">%3$s</text>
                """, -y.pixels(tick, PLOT_HEIGHT), PLOT_WIDTH, Report.format(tick)));
        }
        subjects.forEach(subject -> content.append(line(subject, metric, x, y)));
        return String.format(Locale.ROOT, """
            <g transform="translate(%d %d)">
            <text y="%d" font-size="15">%s</text>
            %s</g>
            """, LEFT, top + PLOT_HEIGHT, -PLOT_HEIGHT - 12, title, content);
    }

    private String line(String subject, String metric, Axis x, Axis y) {
        List<String> points = new ArrayList<>();
        for (double load : loads) {
            Double offered = medians(load, LoadSteps.OFFERED).get(subject);
            Double value = medians(load, metric).get(subject);
            if (offered != null && value != null) {
                points.add(x.pixels(offered, PLOT_WIDTH) + "," + -y.pixels(value, PLOT_HEIGHT));
            }
        }
        String dots = points.stream().map(point -> "M" + point + "h0.1").collect(Collectors.joining());
        return String.format(Locale.ROOT, """
            <polyline points="%2$s" fill="none" stroke="%1$s" stroke-width="2"/>
            <path d="%3$s" stroke="%1$s" stroke-width="7" stroke-linecap="round"/>
            """, color(subject), String.join(" ", points), dots);
    }

    private Map<String, Double> medians(double load, String metric) {
        return report.medians("", LoadSteps.label(load) + metric);
    }

    private DoubleSummaryStatistics range(String metric) {
        return loads.stream()
                .flatMap(load -> medians(load, metric).values().stream())
                .mapToDouble(Double::doubleValue)
                .summaryStatistics();
    }

    private String color(String subject) {
        return switch (subject) {
            case ClusterScenario.BALSA -> "#0b7285";
            case ClusterScenario.KAFKA -> "#868e96";
            default -> OTHER_COLORS.get(subjects.indexOf(subject) % OTHER_COLORS.size());
        };
    }

    /** Another distribution is labelled with the last name of its path. */
    private static String name(String subject) {
        return switch (subject) {
            case ClusterScenario.BALSA -> "Balsa";
            case ClusterScenario.KAFKA -> "Kafka";
            default -> "Balsa (" + new File(subject).getName().replaceAll("[<&]", "_") + ")";
        };
    }
}
