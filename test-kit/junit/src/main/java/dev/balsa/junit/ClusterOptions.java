package dev.balsa.junit;

import java.util.ArrayList;
import java.util.List;

/**
 * The options of {@code balsa test-cluster}.
 *
 * @param brokers the number of brokers, from 1 to 9
 * @param processes whether each broker has its own process, so that faults are real signals
 * @param config broker options, each as {@code key=value}
 */
public record ClusterOptions(int brokers, boolean processes, List<String> config) {
    /** Three brokers in one JVM. */
    public static final ClusterOptions DEFAULT = new ClusterOptions(3, false, List.of());

    /** Copies {@code config}. */
    public ClusterOptions {
        config = List.copyOf(config);
    }

    List<String> arguments() {
        List<String> arguments = new ArrayList<>(List.of("--brokers", Integer.toString(brokers)));
        if (processes) {
            arguments.add("--processes");
        }
        config.forEach(option -> arguments.addAll(List.of("--config", option)));
        return arguments;
    }
}
