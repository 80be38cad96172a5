package dev.balsa.system.support;

import dev.balsa.chaos.cluster.ProcessCluster;
import java.util.List;
import java.util.stream.Stream;

/** Broker options of the tests. */
public final class Settings {
    /** Journals small enough to be recycled many times in one test. */
    public static final List<String> SMALL_JOURNAL = List.of("journal.file.bytes=16MiB", "journal.files=4");

    /**
     * Also keeps leaders in place: a transfer would misdirect a fault, or append an entry while replicas are being
     * compared.
     */
    public static final List<String> STABLE_LEADERS = Stream.concat(
                    SMALL_JOURNAL.stream(), Stream.of(ProcessCluster.NO_LEADER_BALANCING))
            .toList();

    private Settings() {}
}
