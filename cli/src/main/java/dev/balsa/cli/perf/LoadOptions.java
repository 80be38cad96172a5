package dev.balsa.cli.perf;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Units;
import dev.balsa.client.net.Timeouts;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options shared by the benchmarks that produce records. */
final class LoadOptions {
    @Option(
            names = "--record-size",
            paramLabel = "BYTES",
            converter = Units.Size.class,
            defaultValue = "1024",
            description = "Size of each value (default: ${DEFAULT-VALUE}).")
    private int recordBytes = 1024;

    @Option(
            names = "--payload",
            paramLabel = "text|random",
            defaultValue = "random",
            description = "Compressible text or incompressible random bytes (default: ${DEFAULT-VALUE}).")
    private Payloads.Kind payload = Payloads.Kind.RANDOM;

    @Option(
            names = {"-n", "--records"},
            paramLabel = "N",
            description = "Stop after N records instead of after --seconds.")
    private @Nullable Long records;

    @Option(
            names = "--seconds",
            paramLabel = "DURATION",
            converter = Units.Seconds.class,
            defaultValue = "10",
            description = "Measurement duration in seconds (default: ${DEFAULT-VALUE}).")
    private double seconds = 10;

    @Option(
            names = "--warm-up",
            paramLabel = "DURATION",
            converter = Units.Seconds.class,
            defaultValue = "5",
            description = "Warm-up duration in seconds (default: ${DEFAULT-VALUE}).")
    private double warmUpSeconds = 5;

    @Option(
            names = "--throughput",
            paramLabel = "N",
            description = "Records per second, sent on a fixed schedule regardless of responses (default: unlimited"
                    + " for produce, 1000 for e2e).")
    private @Nullable Double perSecond;

    @Option(
            names = "--keys",
            paramLabel = "N",
            defaultValue = "0",
            description = "Number of distinct random keys; 0 for no keys, which fills batches one partition at a time.")
    private int keys;

    @Option(
            names = "--acks",
            paramLabel = "0|1|all",
            defaultValue = "all",
            description = "Wait for no fsync (0), the leader's (1) or a majority's (all) (default: ${DEFAULT-VALUE}).")
    private String acks = "all";

    @Option(names = "--seed", paramLabel = "N", defaultValue = "1", description = "Random seed for keys and values.")
    private long seed = 1;

    /** @param defaultPerSecond the rate without {@code --throughput}; 0 for unlimited */
    Workload workload(double defaultPerSecond) {
        try {
            return new Workload(
                    recordBytes,
                    payload,
                    records == null ? Long.MAX_VALUE : records,
                    seconds(warmUpSeconds),
                    records == null ? seconds(seconds) : Duration.ofDays(1),
                    perSecond == null ? defaultPerSecond : perSecond,
                    keys,
                    seed);
        } catch (IllegalArgumentException e) {
            throw new CommandFailure(ExitCode.USAGE, String.valueOf(e.getMessage()), "balsa perf --help");
        }
    }

    private static Duration seconds(double seconds) {
        return Duration.ofNanos((long) Math.min(seconds * 1e9, Timeouts.FOREVER_MS * 1e6));
    }

    /** Returns the producer configuration with these options applied. */
    Map<String, String> producer(Map<String, String> given) {
        Map<String, String> options = new LinkedHashMap<>(given);
        options.put("acks", acks);
        if (!acks.equals("all") && !acks.equals("-1")) {
            // The user chose weaker acks explicitly, and idempotence requires acks=all.
            options.putIfAbsent("enable.idempotence", "false");
        }
        return options;
    }

    Map<String, Object> describe(Workload workload, String topic) {
        Map<String, Object> all = new LinkedHashMap<>();
        all.put("topic", topic);
        all.put("acks", acks);
        all.put("recordBytes", workload.recordBytes());
        all.put("payload", workload.payload().name().toLowerCase(java.util.Locale.ROOT));
        all.put("keys", workload.keys());
        all.put("recordsPerSecondWanted", workload.perSecond());
        return all;
    }
}
