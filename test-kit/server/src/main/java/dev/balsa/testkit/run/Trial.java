package dev.balsa.testkit.run;

import com.google.gson.annotations.SerializedName;
import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.verdict.Finding;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of one run of the program.
 *
 * @param fault the label of a {@link Scenario}, or {@code none}
 * @param name of the run's files, without their extensions; it differs from the fault if that has several runs
 * @param at the request at which the fault was planned to strike, and the one it struck if they differ
 * @param client the client id that the fault has hit, or empty
 * @param detail why it failed or was not exercised, and the exits of a service
 * @param repeats how often a record was processed again; null if the processed records are unknown
 * @param allowed the findings that do not fail the run
 * @param output the end of the program's output
 * @param command the command line that repeats the run
 */
public record Trial(
        String fault,
        String name,
        String at,
        String client,
        Result result,
        long durationMs,
        String detail,
        @Nullable Integer repeats,
        List<Finding> findings,
        List<Finding> allowed,
        String output,
        String command) {
    /** The fault of the run without faults. */
    public static final String NONE = "none";

    public enum Result {
        @SerializedName("survived")
        SURVIVED,
        @SerializedName("failed")
        FAILED,
        /** The program has not met the fault, or had no work afterwards, so the run has shown nothing. */
        @SerializedName("not_exercised")
        NOT_EXERCISED,
        /** The fault does not concern the program, so there was no run. */
        @SerializedName("skipped")
        SKIPPED;

        /** The word for people. */
        public String label() {
            return this == FAILED ? name() : Arguments.nameOf(this).replace('_', ' ');
        }
    }

    static Trial skipped(Scenario scenario, String reason) {
        String label = scenario.label();
        return new Trial(label, label, "", "", Result.SKIPPED, 0, reason, null, List.of(), List.of(), "", "");
    }

    public boolean isFailed() {
        return result == Result.FAILED;
    }
}
