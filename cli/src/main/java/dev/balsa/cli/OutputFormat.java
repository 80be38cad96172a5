package dev.balsa.cli;

import picocli.CommandLine.Option;

/** The {@code --output} option. */
public final class OutputFormat {
    enum Kind {
        TABLE,
        JSON
    }

    @Option(
            names = {"-o", "--output"},
            paramLabel = "table|json",
            description = "Output format (default: ${DEFAULT-VALUE}).",
            defaultValue = "table")
    private Kind kind = Kind.TABLE;

    public boolean isJson() {
        return kind == Kind.JSON;
    }
}
