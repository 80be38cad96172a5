package dev.balsa.broker.server;

import dev.balsa.broker.bootstrap.Eviction;
import dev.balsa.log.KeptLogs;
import dev.balsa.log.Provisioning.Quarantined;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Describes the committed records that may exist only in a quarantine, and how to save them. */
final class QuarantineReports {
    private static final int MAX_REPORTED_LOGS = 5;

    private QuarantineReports() {}

    /** A replica that had diverged before the quarantine stays reported, whatever has caused the quarantine. */
    static Stream<String> of(Quarantined quarantine) {
        List<Path> logs = quarantine.divergedLogs();
        String removal = logs.isEmpty()
                ? "then move or delete that directory"
                : "and keep that directory until you have also read its " + logs.size() + " diverged replicas";
        Stream<String> ofNode = quarantine.reason().startsWith(Eviction.Cause.DIVERGED.name())
                ? Stream.of(quarantine.reason() + ". Read them with `balsa log dump " + quarantine.path()
                        + " --records`, " + removal)
                : Stream.empty();
        return Stream.concat(ofNode, logs.stream().limit(MAX_REPORTED_LOGS).map(log -> ofLog(quarantine.path(), log)));
    }

    /** The remedy ends only this report, so a replica that was not listed yet takes its place. */
    private static String ofLog(Path quarantine, Path log) {
        // The latest entries of a replica in topics/ are in the journal, so it is read through its data directory.
        String source = log.startsWith(quarantine.resolve("topics"))
                ? quarantine + " --partition " + log.getFileName()
                : log.toString();
        return log
                + " holds a former replica with committed records that its leader lacked. Read them with `balsa log dump "
                + source + " --records`, then delete the file " + log.resolve(KeptLogs.DIVERGED_MARK);
    }
}
