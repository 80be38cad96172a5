package dev.balsa.cli.records;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.Connection;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Terminal;
import dev.balsa.client.IsolationLevel;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.consumer.ConsumerRecord;
import dev.balsa.client.serialization.ByteArrayDeserializer;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "consume",
        description = "Writes the records of topics to standard output, by default one per line.",
        footer = {
            "",
            "Examples:",
            "  balsa consume logs --from earliest --until-end",
            "  balsa consume logs orders --from -10 --until-end -o json",
            "  balsa consume orders --from earliest --isolation-level read_committed",
            "  balsa consume logs --group readers --from earliest",
            "  balsa consume logs --partition 0 --from 100 -n 10 --format '%%o %%k %%v\\n'",
            "  balsa consume logs --from @2026-03-01T00:00:00Z"
        })
public final class ConsumeCommand implements Callable<Integer> {
    private static final Duration POLL = Duration.ofMillis(500);

    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private Connection connection = new Connection();

    @Parameters(paramLabel = "TOPIC", arity = "1..*", description = "Names of the topics.")
    private List<String> topics = List.of();

    @Option(
            names = "--from",
            paramLabel = "POSITION",
            defaultValue = "latest",
            description =
                    "Start position in each partition: earliest, latest, an offset, -N for the last N offsets, a time ago such as -15m, or @TIME (default: ${DEFAULT-VALUE}).")
    private String from = "latest";

    @Option(names = "--until-end", description = "Stop at the end offsets as of the start of the command.")
    private boolean untilEnd;

    @Option(
            names = "--isolation-level",
            paramLabel = "LEVEL",
            description = {
                "read_uncommitted (default) includes the records of open and aborted transactions.",
                "read_committed omits them, and a partition ends before its oldest open transaction."
            })
    private @Nullable IsolationLevel isolation;

    @Option(
            names = "--group",
            paramLabel = "GROUP",
            description = {
                "Join this consumer group and commit the offsets of printed records.",
                "--from (earliest, latest or none) then applies only if there is no committed offset."
            })
    private @Nullable String group;

    @Option(
            names = {"-n", "--max-records"},
            paramLabel = "N",
            description = "Stop after N records.")
    private long maxRecords = Long.MAX_VALUE;

    @Option(names = "--partition", paramLabel = "N", description = "Read this partition only.")
    private @Nullable Integer partition;

    @Mixin
    private FormatOptions format = new FormatOptions();

    @Override
    public Integer call() throws IOException {
        RecordPrinter out = format.printer(terminal);
        Map<String, String> options = connection.connect(terminal);
        // An automatic commit could cover records that were not written.
        options.put("enable.auto.commit", "false");
        if (isolation != null) {
            options.put("isolation.level", isolation.name().toLowerCase(Locale.ROOT));
        }
        if (group != null) {
            return callAsMember(group, options, out);
        }
        StartPosition start = StartPosition.parse(from);
        List<TopicPartition> partitions = topics.stream()
                .distinct()
                .flatMap(topic -> PartitionLookup.find(options, topic, partition).stream())
                .toList();
        options.putIfAbsent("auto.offset.reset", "none");

        try (BalsaConsumer<byte[], byte[]> consumer =
                new BalsaConsumer<>(options, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.assign(partitions);
            Map<TopicPartition, Long> ends = untilEnd ? consumer.endOffsets(partitions) : Map.of();
            long firstOffset = 0;
            switch (start) {
                case StartPosition.Earliest _ -> consumer.seekToBeginning(partitions);
                case StartPosition.Latest _ -> consumer.seekToEnd(partitions);
                case StartPosition.Offset at
                when partition != null -> partitions.forEach(part -> consumer.seek(part, at.offset()));
                case StartPosition.Offset at -> {
                    firstOffset = at.offset();
                    seekWithinLog(consumer, ends, _ -> at.offset())
                            .forEach((part, offset) ->
                                    terminal.progress("warning: " + part + " starts at offset " + offset));
                }
                case StartPosition.Last last -> seekWithinLog(consumer, ends, end -> end - last.count());
                case StartPosition.Time at -> seek(consumer, partitions, at.time());
            }
            copy(consumer, out, firstOffset, ends);
        }
        return ExitCode.OK;
    }

    /**
     * Seeks to the nearest offset that each partition has.
     *
     * @param ends the end offsets, or empty to look them up
     * @param target maps an end offset to the wanted offset
     * @return the log start offsets that are above the wanted offset
     */
    private static Map<TopicPartition, Long> seekWithinLog(
            BalsaConsumer<byte[], byte[]> consumer, Map<TopicPartition, Long> ends, LongUnaryOperator target) {
        Map<TopicPartition, Long> starts = new TreeMap<>(consumer.beginningOffsets(consumer.assignment()));
        (ends.isEmpty() ? consumer.endOffsets(consumer.assignment()) : ends).forEach((part, end) -> {
            long start = starts.getOrDefault(part, 0L);
            long wanted = target.applyAsLong(end);
            consumer.seek(part, Math.max(start, Math.min(wanted, end)));
            if (wanted >= start) {
                starts.remove(part);
            }
        });
        return starts;
    }

    private int callAsMember(String name, Map<String, String> options, RecordPrinter out) throws IOException {
        if (partition != null || untilEnd) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--group cannot be combined with --partition or --until-end",
                    "omit --group or those options; use -n to limit the number of records");
        }
        if (!List.of("earliest", "latest", "none").contains(from)) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "'" + from + "' is not a valid start position with --group",
                    "--from earliest, latest or none; use balsa group reset-offsets for other positions");
        }
        options.put("group.id", name);
        options.put("auto.offset.reset", from);
        long written = GroupConsumer.run(options, topics, out, maxRecords);
        terminal.progress(written + " records");
        return ExitCode.OK;
    }

    private static void seek(BalsaConsumer<byte[], byte[]> consumer, List<TopicPartition> partitions, Instant time) {
        Map<TopicPartition, Long> times = new HashMap<>();
        partitions.forEach(part -> times.put(part, Math.max(0, time.toEpochMilli())));
        consumer.offsetsForTimes(times).forEach((part, found) -> {
            if (found == null) {
                consumer.seekToEnd(List.of(part));
            } else {
                consumer.seek(part, found.offset());
            }
        });
    }

    /**
     * @param firstOffset records below it are skipped, in partitions that had not reached it yet
     * @param ends the offsets to stop at; empty to consume indefinitely
     */
    private void copy(
            BalsaConsumer<byte[], byte[]> consumer, RecordPrinter out, long firstOffset, Map<TopicPartition, Long> ends)
            throws IOException {
        long written = 0;
        while (written < maxRecords && !(untilEnd && hasReached(consumer, ends))) {
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL)) {
                TopicPartition of = new TopicPartition(record.topic(), record.partition());
                boolean beyond = untilEnd && record.offset() >= ends.getOrDefault(of, Long.MAX_VALUE);
                if (!beyond && record.offset() >= firstOffset && written < maxRecords) {
                    out.print(record);
                    written++;
                }
            }
            // Flush after every poll, so that records appear promptly in a terminal.
            out.flush();
        }
        terminal.progress(written + " records");
    }

    private static boolean hasReached(BalsaConsumer<byte[], byte[]> consumer, Map<TopicPartition, Long> ends) {
        return ends.entrySet().stream().allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
    }
}
