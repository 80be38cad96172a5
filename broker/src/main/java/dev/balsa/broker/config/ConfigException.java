package dev.balsa.broker.config;

import dev.balsa.common.net.Urls;
import java.util.List;
import java.util.stream.Collectors;

/** Reports an invalid configuration, listing all of its problems. */
public final class ConfigException extends Exception {
    private static final long serialVersionUID = 1L;

    private final transient List<String> problems;

    public ConfigException(List<String> problems) {
        super(problems.stream().map(Urls::redact).collect(Collectors.joining("; ")));
        this.problems = problems.stream().map(Urls::redact).toList();
    }

    public ConfigException(String problem) {
        this(List.of(problem));
    }

    /** Never empty. */
    public List<String> problems() {
        return problems;
    }
}
