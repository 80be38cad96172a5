package dev.balsa.broker.config;

/** The user names that begin and end with the given texts. */
public record NameRange(String prefix, String suffix) {
    public static final NameRange ALL = new NameRange("", "");

    /** Whether every name of the other range is also in this one. */
    public boolean contains(NameRange other) {
        return other.prefix.startsWith(prefix) && other.suffix.endsWith(suffix);
    }
}
