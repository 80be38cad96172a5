package dev.balsa.broker.server;

import dev.balsa.broker.bootstrap.Eviction;
import dev.balsa.log.Provisioning.Quarantined;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Describes the committed records that may exist only in a quarantine, and how to save them. */
final class QuarantineReports {
    private static final int MAX_REPORTED_LOGS = 5;

    private QuarantineReports() {}

    /** A replica that had diverged before the quarantine stays reported, whatever has caused the quarantine. */
    static Stream<String> of(Quarantined quarantine) {
        Stream<String> ofNode = quarantine.reason().startsWith(Eviction.Cause.DIVERGED.name())
                ? Stream.of(quarantine.reason() + ". " + remedy(quarantine.path()))
                : Stream.empty();
        Path topics = quarantine.path().resolve("topics");
        // The latest entries of a replica in topics/ are in the journal, so it is read through its data directory.
        Stream<String> ofLogs = quarantine.divergedLogs().stream()
                .limit(MAX_REPORTED_LOGS)
                .map(log -> log + " holds a former replica with committed records that its leader lacked. "
                        + remedy(log.startsWith(topics) ? quarantine.path() : log));
        return Stream.concat(ofNode, ofLogs);
    }

    private static String remedy(Path directory) {
        return "Read them with `balsa log dump " + directory + " --records`, then move or delete that directory";
    }
}
