package dev.balsa.bench.compare;

import static dev.balsa.bench.compare.Contender.BALSA;
import static dev.balsa.bench.compare.Contender.KAFKA;
import static dev.balsa.bench.compare.Contender.KAFKA_FSYNC;
import static dev.balsa.bench.compare.Contender.NATS;

import java.util.List;
import java.util.Locale;
import java.util.OptionalDouble;
import java.util.function.ToDoubleFunction;

/**
 * A performance target and its measured value.
 *
 * @param measured empty if not measured in this run
 * @param atLeast whether larger is better
 */
record Ratio(String description, OptionalDouble measured, boolean atLeast, double target, String stretchGoal) {
    static List<Ratio> all(ComparisonResults results) {
        return List.of(
                throughputRatio(
                        results,
                        "1 KiB, 6 partitions: records/s, Balsa (durable) : Kafka without fsync",
                        Scenario.KIB,
                        KAFKA,
                        1.2,
                        "2"),
                throughputRatio(results, "the same : Kafka with fsync", Scenario.KIB, KAFKA_FSYNC, 2.5, ""),
                costRatio(
                        results,
                        "1 KiB: CPU of the brokers per GB, Balsa : Kafka without fsync",
                        Scenario.KIB,
                        RunResult::brokerCpuPerGb,
                        0.8,
                        "0.5"),
                costRatio(
                        results,
                        "1 KiB: CPU of the client per GB, Balsa : Kafka",
                        Scenario.KIB,
                        RunResult::clientCpuPerGb,
                        0.8,
                        "0.5"),
                throughputRatio(
                        results, "100 B: records/s, Balsa : Kafka without fsync", Scenario.SMALL, KAFKA, 1.2, "1.5"),
                throughputRatio(
                        results,
                        "300 partitions, random keys: records/s, Balsa : Kafka with fsync",
                        Scenario.MANY,
                        KAFKA_FSYNC,
                        5,
                        ""),
                throughputRatio(results, "the same : Kafka without fsync", Scenario.MANY, KAFKA, 2, ""),
                atLeast(
                        "records/s with 1,000 partitions : with 10",
                        quotient(
                                results.median(Scenario.THOUSAND, BALSA, RunResult::recordsPerSecond),
                                results.median(Scenario.TEN, BALSA, RunResult::recordsPerSecond)),
                        0.7,
                        ""),
                costRatio(
                        results,
                        "5,000 records/s: p50 of the acknowledgement, Balsa : Kafka without fsync",
                        Scenario.STEADY,
                        RunResult::ackP50,
                        1,
                        ""),
                costRatio(
                        results,
                        "5,000 records/s: p99, Balsa : Kafka without fsync",
                        Scenario.STEADY,
                        RunResult::ackP99,
                        1,
                        ""),
                atMost(
                        "5,000 records/s: p50 of the acknowledgement, Balsa : NATS JetStream",
                        toNats(results, RunResult::ackP50),
                        1,
                        ""),
                atMost("5,000 records/s: p99, Balsa : NATS JetStream", toNats(results, RunResult::ackP99), 1, ""),
                atMost(
                        "idle: p50 of the acknowledgement : one sync and two gRPC echoes at the same pace",
                        idle(results),
                        2.5,
                        ""),
                atLeast(
                        "consume: MB/s, Balsa : Kafka",
                        quotient(
                                results.median(Scenario.READ, BALSA, RunResult::megabytesPerSecond),
                                results.median(Scenario.READ, KAFKA, RunResult::megabytesPerSecond)),
                        1,
                        ""),
                costRatio(
                        results,
                        "consume: CPU of brokers and client per GB, Balsa : Kafka",
                        Scenario.READ,
                        Ratio::totalCpuPerGb,
                        1,
                        ""),
                atMost(
                        "end to end p50 : p50 of the acknowledgement, Balsa",
                        quotient(
                                results.median(Scenario.END_TO_END, BALSA, RunResult::endToEndP50),
                                results.median(Scenario.END_TO_END, BALSA, RunResult::ackP50)),
                        1.3,
                        ""),
                throughputRatio(
                        results,
                        "1 producer: transactions/s, Balsa : Kafka without fsync",
                        Scenario.TRANSACTIONS_1,
                        KAFKA,
                        2,
                        ""),
                costRatio(
                        results,
                        "1 producer: p50 from commit to visibility, Balsa : Kafka without fsync",
                        Scenario.TRANSACTIONS_1,
                        RunResult::endToEndP50,
                        0.5,
                        ""),
                throughputRatio(
                        results,
                        "16 producers: transactions/s, Balsa : Kafka without fsync",
                        Scenario.TRANSACTIONS_16,
                        KAFKA,
                        2,
                        ""),
                costRatio(
                        results,
                        "16 producers: p50 from commit to visibility, Balsa : Kafka without fsync",
                        Scenario.TRANSACTIONS_16,
                        RunResult::endToEndP50,
                        0.5,
                        ""));
    }

    static List<Ratio> withTls(ComparisonResults results) {
        return List.of(
                throughputRatio(
                        results,
                        "produce 1 KiB with TLS: records/s, Balsa (durable) : Kafka without fsync",
                        Scenario.KIB,
                        KAFKA,
                        1.2,
                        ""),
                throughputRatio(results, "consume with TLS: records/s, Balsa : Kafka", Scenario.READ, KAFKA, 1.2, ""));
    }

    /** The targets when both systems serve Kafka's client. */
    static List<Ratio> withKafkaClient(ComparisonResults results) {
        return List.of(
                throughputRatio(
                        results,
                        "produce 1 KiB with Kafka's client: records/s, Balsa : Kafka with fsync",
                        Scenario.KIB,
                        KAFKA_FSYNC,
                        2,
                        ""),
                throughputRatio(
                        results,
                        "consume with Kafka's client: records/s, Balsa : Kafka",
                        Scenario.READ,
                        KAFKA,
                        0.8,
                        ""));
    }

    private static double totalCpuPerGb(RunResult result) {
        return result.brokerCpuPerGb() + result.clientCpuPerGb();
    }

    private static OptionalDouble toNats(ComparisonResults results, ToDoubleFunction<RunResult> metric) {
        return quotient(results.median(Scenario.STEADY, BALSA, metric), results.median(Scenario.STEADY, NATS, metric));
    }

    private static OptionalDouble idle(ComparisonResults results) {
        OptionalDouble sync = results.probe(Probes::idleSyncMs);
        OptionalDouble echo = results.probe(Probes::idleEchoMs);
        return sync.isEmpty() || echo.isEmpty()
                ? OptionalDouble.empty()
                : quotient(
                        results.median(Scenario.IDLE, BALSA, RunResult::ackP50),
                        OptionalDouble.of(sync.getAsDouble() + 2 * echo.getAsDouble()));
    }

    private static Ratio throughputRatio(
            ComparisonResults results,
            String description,
            Scenario scenario,
            Contender other,
            double target,
            String stretchGoal) {
        OptionalDouble measured = quotient(
                results.median(scenario, BALSA, RunResult::recordsPerSecond),
                results.median(scenario, other, RunResult::recordsPerSecond));
        return atLeast(description, measured, target, stretchGoal);
    }

    private static Ratio costRatio(
            ComparisonResults results,
            String description,
            Scenario scenario,
            ToDoubleFunction<RunResult> metric,
            double target,
            String stretchGoal) {
        OptionalDouble measured =
                quotient(results.median(scenario, BALSA, metric), results.median(scenario, KAFKA, metric));
        return atMost(description, measured, target, stretchGoal);
    }

    private static Ratio atLeast(String description, OptionalDouble measured, double target, String stretchGoal) {
        return new Ratio(description, measured, true, target, stretchGoal);
    }

    private static Ratio atMost(String description, OptionalDouble measured, double target, String stretchGoal) {
        return new Ratio(description, measured, false, target, stretchGoal);
    }

    private static OptionalDouble quotient(OptionalDouble ours, OptionalDouble theirs) {
        return ours.isEmpty() || theirs.isEmpty() || theirs.getAsDouble() == 0
                ? OptionalDouble.empty()
                : OptionalDouble.of(ours.getAsDouble() / theirs.getAsDouble());
    }

    /** Formats the ratio as a Markdown table row. */
    String row() {
        String bound = String.format(Locale.ROOT, "%s %s", atLeast ? ">=" : "<=", number(target));
        if (measured.isEmpty()) {
            return "| " + description + " | not measured | " + bound + " | " + stretchGoal + " | |";
        }
        double value = measured.getAsDouble();
        boolean met = atLeast ? value >= target : value <= target;
        return "| " + description + " | " + number(value) + " | " + bound + " | " + stretchGoal + " | "
                + (met ? "yes" : "**no**") + " |";
    }

    private static String number(double value) {
        return String.format(Locale.ROOT, "%.2f", value);
    }
}
