package dev.balsa.junit;

import java.util.List;

/**
 * The result of comparing what the brokers have told their clients with the logs.
 *
 * @param passed whether there is no finding
 * @param recordsChecked the number of records that were compared
 * @param report the findings as text for people
 * @param findings the bugs
 * @param allowed the findings of the kinds that {@link Expectations#allow} names
 * @param repeats how often records were processed beyond the first time
 */
public record Verdict(
        boolean passed,
        long recordsChecked,
        String report,
        List<Finding> findings,
        List<Finding> allowed,
        int repeats) {
    /**
     * One bug. A text is empty if it does not apply.
     *
     * @param kind such as {@code lost}, {@code duplicated} or {@code committed_unprocessed}
     * @param client the {@code client.id} of the client at fault
     * @param topic the topic of the affected records
     * @param message what has happened to the first affected record
     * @param fault the fault that exposed the bug
     * @param remedy the setting or pattern that fixes it
     * @param count the number of affected records
     */
    public record Finding(
            String kind, String client, String topic, String message, String fault, String remedy, int count) {}

    static Verdict of(Json json) {
        return new Verdict(
                json.flag("passed"),
                json.number("records_checked"),
                json.text("report"),
                findings(json, "findings"),
                findings(json, "allowed"),
                json.integer("repeats"));
    }

    private static List<Finding> findings(Json json, String name) {
        return json.list(name, Json.class).stream()
                .map(each -> new Finding(
                        each.text("kind"),
                        each.text("client"),
                        each.text("topic"),
                        each.text("message"),
                        each.text("fault"),
                        each.text("remedy"),
                        each.integer("count")))
                .toList();
    }
}
