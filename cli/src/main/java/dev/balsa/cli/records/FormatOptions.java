package dev.balsa.cli.records;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Terminal;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of the commands that print records. */
public final class FormatOptions {
    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            description =
                    "json, or a template of %%v value, %%k key, %%h headers, %%h{NAME} one header, %%o offset, %%p partition, %%t topic, %%T timestamp (default: one value per line).")
    private @Nullable String format;

    @Option(
            names = "--null-value",
            paramLabel = "TEXT",
            description = "Print TEXT for a null value, such as a tombstone's (default: nothing).")
    private String nullValue = "";

    public RecordPrinter printer(Terminal terminal) {
        if (format == null) {
            return new RecordPrinter(terminal.isJson() ? null : RecordFormat.parse("%v\\n", nullValue));
        }
        if (format.equalsIgnoreCase("json")) {
            return new RecordPrinter(null);
        }
        if (terminal.isJson()) {
            throw new CommandFailure(ExitCode.USAGE, "-o json and --format conflict", "only one of them");
        }
        return new RecordPrinter(RecordFormat.parse(format, nullValue));
    }
}
