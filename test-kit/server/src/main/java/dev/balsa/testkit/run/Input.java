package dev.balsa.testkit.run;

import com.google.protobuf.ByteString;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.records.RecordJson;
import dev.balsa.proto.v1.RecordHeader;
import dev.balsa.testkit.cluster.Topics;
import dev.balsa.testkit.verdict.RecordId;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The records that the test kit feeds to one topic. Rules never hit those writes. */
public record Input(String topic, List<Topics.Input> records) {
    /** Several, so that a second instance gets some. */
    public static final int PARTITIONS = 3;

    /** Leaves room in the evidence for the application's output and requests. */
    private static final int MAX_RECORDS = 100_000;

    private static final long MAX_FILE_BYTES = 64 << 20;

    /** A service gets its input in three parts. */
    enum Part {
        /** An eighth, so that the group has committed offsets before the fault, as it would in production. */
        WARM_UP,
        /** Written at once, so that the service has a backlog when the fault strikes. */
        LOAD,
        /** A quarter, after the fault, which shows whether the service has recovered. */
        REST
    }

    /**
     * @param source a number of records to generate, or the path of a file with one JSON record per line
     * @param id where a generated record has its id
     * @throws CommandFailure if the source is unusable
     */
    public static Input of(String topic, String source, int partitions, RecordId id) {
        if (!source.matches("-?\\d+")) {
            return new Input(topic, read(source));
        }
        int count = source.length() > 9 ? -1 : Integer.parseInt(source);
        if (count < 1 || count > MAX_RECORDS) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--input " + topic + " has " + source + " records",
                    "a number from 1 to " + MAX_RECORDS);
        }
        return new Input(
                topic,
                IntStream.range(0, count)
                        .mapToObj(index -> id.generate(topic + "_" + (index + 1), index % partitions))
                        .toList());
    }

    private static List<Topics.Input> read(String file) {
        byte[] bytes;
        try (InputStream in = Files.newInputStream(Path.of(file))) {
            bytes = in.readNBytes(Math.toIntExact(MAX_FILE_BYTES + 1));
        } catch (IOException | InvalidPathException e) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "cannot read the input " + file + ": "
                            + (e instanceof NoSuchFileException ? "no such file" : e.getMessage()),
                    "--input TOPIC=FILE with an existing file, or --input TOPIC=40 for generated records");
        }
        // This encoding keeps every byte, so the parser can reject text that is not UTF-8.
        List<String> lines = new String(bytes, StandardCharsets.ISO_8859_1)
                .lines()
                .limit(MAX_RECORDS + 1)
                .toList();
        if (bytes.length > MAX_FILE_BYTES
                || lines.size() > MAX_RECORDS
                || lines.stream().allMatch(String::isBlank)) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "the input " + file + " is empty or too large",
                    "a file with 1 to " + MAX_RECORDS + " records and at most " + (MAX_FILE_BYTES >> 20) + " MiB");
        }
        return IntStream.range(0, lines.size())
                .filter(index -> !lines.get(index).isBlank())
                .mapToObj(index -> parse(lines.get(index), "line " + (index + 1) + " of " + file))
                .toList();
    }

    private static Topics.Input parse(String line, String place) {
        try {
            RecordJson record = RecordJson.parse(line.getBytes(StandardCharsets.ISO_8859_1));
            List<RecordHeader> headers = record.headers().stream()
                    .map(header -> RecordHeader.newBuilder()
                            .setKey(header.key())
                            .setValue(Objects.requireNonNullElse(wrap(header.value()), ByteString.EMPTY))
                            .setNullValue(header.value() == null)
                            .build())
                    .toList();
            return new Topics.Input(wrap(record.key()), wrap(record.value()), headers, -1);
        } catch (IllegalArgumentException e) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    place + " is no record: " + e.getMessage(),
                    "lines such as {\"key\": \"o-1\", \"value\": {\"id\": \"o-1\"}}");
        }
    }

    private static @Nullable ByteString wrap(byte @Nullable [] bytes) {
        return bytes == null ? null : ByteString.copyFrom(bytes);
    }

    /** Whether it has records for before, during and after a fault. */
    public boolean hasAllParts() {
        return Stream.of(Part.values()).noneMatch(part -> part(part).isEmpty());
    }

    List<Topics.Input> part(Part part) {
        int size = records.size();
        int loadStart = Math.ceilDiv(size, 8);
        int restStart = size < 3 ? size : size - Math.max(1, size / 4);
        return switch (part) {
            case WARM_UP -> records.subList(0, loadStart);
            case LOAD -> records.subList(loadStart, restStart);
            case REST -> records.subList(restStart, size);
        };
    }
}
