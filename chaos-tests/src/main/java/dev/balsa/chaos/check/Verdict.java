package dev.balsa.chaos.check;

import java.util.List;

/** The result of checking a history for one anomaly. */
public sealed interface Verdict {
    Anomaly anomaly();

    /** @param checked number of records, steps or responses checked, depending on the property */
    record Absent(Anomaly anomaly, long checked) implements Verdict {}

    /**
     * @param count number of occurrences
     * @param examples the first occurrences
     */
    record Found(Anomaly anomaly, long checked, long count, List<Finding> examples) implements Verdict {
        public Found {
            examples = List.copyOf(examples);
        }
    }

    /** The history contains nothing to which the property applies. */
    record NotChecked(Anomaly anomaly, String reason) implements Verdict {}
}
