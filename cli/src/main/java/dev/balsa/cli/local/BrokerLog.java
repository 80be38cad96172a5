package dev.balsa.cli.local;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ErrorMapper;
import java.io.BufferedReader;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The part of a log that one broker process has written.
 *
 * @param startBytes the length of the file when the process started
 */
public record BrokerLog(Path file, long startBytes) {
    private static final int MAX_TAIL_BYTES = 1 << 20;
    private static final int LINES_SHOWN = 8;
    private static final Pattern STACK_FRAME = Pattern.compile("^\\s+(at |\\.\\.\\. \\d)");
    private static final Pattern ROUTINE = Pattern.compile("^\\S+ (INFO|DEBUG) |\"level\":\"(INFO|DEBUG)\"");

    /** The end of a {@link CommandFailure#line}. */
    private static final Pattern ADVICE = Pattern.compile("; try: (.*)$");

    /** Returns the log of a process that is about to start. */
    public static BrokerLog fromEndOf(Path file) {
        return new BrokerLog(file, file.toFile().length());
    }

    /** Returns whether the process has logged a line that contains this text. */
    public boolean hasLineWith(String text) throws IOException {
        try (BufferedReader lines = open(Long.MAX_VALUE)) {
            return lines.lines().anyMatch(line -> line.contains(text));
        }
    }

    /** Returns the {@linkplain #excerpt(List) excerpt} of the end of this log. */
    String excerpt() throws IOException {
        try (BufferedReader lines = open(MAX_TAIL_BYTES)) {
            return excerpt(lines.lines().toList());
        }
    }

    /** Tolerates a missing file and malformed characters. */
    private BufferedReader open(long maxBytes) throws IOException {
        if (!Files.exists(file)) {
            return new BufferedReader(Reader.nullReader());
        }
        long length = Files.size(file);
        // A shorter file has been rotated.
        long position = Math.max(length < startBytes ? 0 : startBytes, length - maxBytes);
        // Unlike a channel, this stream works on an interrupted thread.
        InputStream in = new FileInputStream(file.toFile());
        var _ = in.skip(position);
        return new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8));
    }

    /** Returns a failure that shows the broker's own error and names the log. Its remedy is the broker's, if any. */
    public CommandFailure failure(int exitCode, String problem) throws IOException {
        String excerpt = excerpt();
        Matcher own = ADVICE.matcher(excerpt);
        boolean hasAdvice = own.find();
        return new CommandFailure(
                exitCode,
                problem + "; its log is " + file + (hasAdvice ? excerpt.substring(0, own.start()) : excerpt),
                hasAdvice ? own.group(1) : ErrorMapper.adviceFor(excerpt, "read " + file));
    }

    /** Returns a colon and the last warnings and errors, or else the last lines; empty if there are no lines. */
    public static String excerpt(List<String> lines) {
        List<String> messages = lines.stream()
                .filter(line -> !line.isBlank() && !STACK_FRAME.matcher(line).find())
                .toList();
        List<String> problems =
                messages.stream().filter(line -> !ROUTINE.matcher(line).find()).toList();
        List<String> shown = problems.isEmpty() ? messages : problems;
        return shown.isEmpty()
                ? ""
                : shown.stream()
                        .skip(Math.max(0, shown.size() - LINES_SHOWN))
                        .map(line -> System.lineSeparator() + "  " + line)
                        .collect(Collectors.joining("", ":", ""));
    }
}
