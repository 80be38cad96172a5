package dev.balsa.chaos.check;

import java.util.List;

/**
 * One occurrence of an anomaly.
 *
 * @param lines the minimal history lines that prove it, ascending
 */
public record Finding(String description, List<Long> lines) {
    public Finding {
        lines = lines.stream().filter(line -> line > 0).distinct().sorted().toList();
    }
}
