package dev.balsa.testkit.run;

import com.google.gson.annotations.SerializedName;
import dev.balsa.testkit.verdict.Finding;
import java.util.List;

/**
 * One run of the program.
 *
 * @param fault the label of a {@link Scenario}, or {@code none}
 * @param at the request at which the fault was planned to strike, and the one it struck if they differ
 * @param detail why it failed, or empty
 */
public record Trial(String fault, String at, Result result, long durationMs, String detail, List<Finding> findings) {
    public enum Result {
        @SerializedName("survived")
        SURVIVED,
        @SerializedName("failed")
        FAILED,
        /** The fault does not concern the program, or could not strike. */
        @SerializedName("skipped")
        SKIPPED
    }
}
