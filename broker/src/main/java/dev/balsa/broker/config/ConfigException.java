package dev.balsa.broker.config;

import java.util.List;

/** Reports an invalid configuration, listing all of its problems. */
public final class ConfigException extends Exception {
    private static final long serialVersionUID = 1L;

    private final transient List<String> problems;

    public ConfigException(List<String> problems) {
        super(String.join("; ", problems));
        this.problems = List.copyOf(problems);
    }

    public ConfigException(String problem) {
        this(List.of(problem));
    }

    /** Never empty. */
    public List<String> problems() {
        return problems;
    }
}
