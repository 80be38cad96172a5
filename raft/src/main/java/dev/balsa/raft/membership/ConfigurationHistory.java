package dev.balsa.raft.membership;

import dev.balsa.raft.Check;
import java.util.ArrayList;
import java.util.List;

/**
 * The configurations in the log. The latest takes effect as soon as it is appended, committed or not, and is rolled
 * back if its entry is truncated (Raft thesis, section 4.1).
 */
public final class ConfigurationHistory {
    private record Appended(long index, Configuration configuration) {}

    private Configuration base;
    private long baseIndex;
    private final List<Appended> appended = new ArrayList<>();

    /**
     * @param base the configuration before the first entry
     * @param baseIndex index of the entry that holds it, or 0 for the initial one
     */
    public ConfigurationHistory(Configuration base, long baseIndex) {
        this.base = base;
        this.baseIndex = baseIndex;
    }

    public Configuration current() {
        return appended.isEmpty() ? base : appended.getLast().configuration();
    }

    /** The configuration before the current one, or the base configuration if the log contains none. */
    public Configuration previous() {
        return appended.size() < 2 ? base : appended.get(appended.size() - 2).configuration();
    }

    /** Index of the entry that holds the current one, 0 for the initial one. */
    public long currentIndex() {
        return appended.isEmpty() ? baseIndex : appended.getLast().index();
    }

    public void append(long index, Configuration configuration) {
        Check.that(
                index > currentIndex(),
                "configuration has index {}, expected more than the current one's index {}",
                index,
                currentIndex());
        appended.add(new Appended(index, configuration));
    }

    /** Makes the configuration as of {@code index} the new base. Later ones are retained. */
    public void startAfter(long index, Configuration configuration, long configurationIndex) {
        appended.removeIf(one -> one.index() <= index);
        base = configuration;
        baseIndex = configurationIndex;
    }

    /** Rolls back the configurations at or after {@code index}. */
    public void truncateFrom(long index) {
        while (!appended.isEmpty() && appended.getLast().index() >= index) {
            appended.removeLast();
        }
    }
}
