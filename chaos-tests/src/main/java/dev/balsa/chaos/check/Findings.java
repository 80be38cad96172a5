package dev.balsa.chaos.check;

import java.util.ArrayList;
import java.util.List;

/** Counts a checker's findings and keeps the first few as examples. */
final class Findings {
    private static final int MAX_EXAMPLES = 10;

    private final Anomaly anomaly;
    private final List<Finding> examples = new ArrayList<>();
    private long checked;
    private long count;

    Findings(Anomaly anomaly) {
        this.anomaly = anomaly;
    }

    void countCheck() {
        checked++;
    }

    void add(String description, long... lines) {
        count++;
        if (examples.size() < MAX_EXAMPLES) {
            List<Long> all = new ArrayList<>();
            for (long line : lines) {
                all.add(line);
            }
            examples.add(new Finding(description, all));
        }
    }

    /** @param skipReason the reason to report if nothing was checked */
    Verdict verdict(String skipReason) {
        if (count > 0) {
            return new Verdict.Found(anomaly, checked, count, examples);
        }
        return checked == 0 ? new Verdict.NotChecked(anomaly, skipReason) : new Verdict.Absent(anomaly, checked);
    }
}
