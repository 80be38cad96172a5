package dev.balsa.testkit.run;

import dev.balsa.testkit.verdict.Finding;
import dev.balsa.testkit.verdict.RecordId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * What {@code balsa test} runs, and how. A shell command that is not given is empty.
 *
 * @param isService whether the program runs until it is stopped
 * @param topics the partition counts of the topics to create before each run, including the inputs
 * @param before a shell command that precedes each run
 * @param timeout of one run; null to derive it from the run without faults
 * @param stallTimeout how long a service may make no progress; null to derive it likewise
 * @param report the directory for the output and the timeline of each run
 * @param repeatCommand returns the command line for the label of one fault, or for an empty label
 */
public record Settings(
        List<String> command,
        boolean isService,
        Map<String, Integer> topics,
        List<Input> inputs,
        Faults faults,
        Checks checks,
        String before,
        @Nullable Duration timeout,
        @Nullable Duration stallTimeout,
        Path report,
        UnaryOperator<String> repeatCommand) {
    /**
     * @param client the only client id to strike at, or empty
     * @param outage the length of {@link Scenario#UNAVAILABLE}
     */
    public record Faults(long seed, boolean mayCrash, String client, Duration outage) {}

    /**
     * @param group the group that processes the records, or empty for the only one
     * @param processed a shell command that prints the ids of the processed records
     * @param check a shell command that fails if an invariant is broken
     */
    public record Checks(
            String group,
            RecordId id,
            String processed,
            String check,
            boolean isExactlyOnce,
            Set<Finding.Kind> allowed) {}

    List<String> inputTopics() {
        return inputs.stream().map(Input::topic).toList();
    }
}
