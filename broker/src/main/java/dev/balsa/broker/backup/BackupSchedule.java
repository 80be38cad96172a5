package dev.balsa.broker.backup;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.proto.internal.v1.BackupManifest;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The options of scheduled backups. Those set at run time override this broker's configuration file.
 *
 * @param intervalMs 0 if there is no schedule
 * @param isKeepCommitted whether {@code keep} is from the metadata log, and so the same on every broker
 */
public record BackupSchedule(long intervalMs, int keep, boolean isKeepCommitted) {
    public static BackupSchedule of(MetadataImage image, BrokerConfig config) {
        String interval = image.configs(ConfigScope.CLUSTER).get(BackupKeys.INTERVAL_MS.name());
        String keep = image.configs(ConfigScope.CLUSTER).get(BackupKeys.KEEP.name());
        return new BackupSchedule(
                interval == null ? config.get(BackupKeys.INTERVAL_MS) : Long.parseLong(interval),
                keep == null ? config.get(BackupKeys.KEEP) : Integer.parseInt(keep),
                keep != null);
    }

    /**
     * Returns the scheduled backups that enough newer ones have replaced. One broker's file cannot shorten the life
     * that a backup was taken with.
     *
     * @param backups of one cluster, newest first
     */
    List<BackupManifest> expired(List<BackupManifest> backups) {
        List<BackupManifest> scheduled = backups.stream()
                .filter(manifest -> intervalMs > 0 && manifest.getBackup().getScheduled())
                .toList();
        return IntStream.range(keep, scheduled.size())
                .filter(newer ->
                        isKeepCommitted || newer >= scheduled.get(newer).getKeep())
                .mapToObj(scheduled::get)
                .toList();
    }

    /** The warning for a restored cluster whose original had a schedule with these options of the command. */
    public static String omitted(String options) {
        return "the original cluster took scheduled backups, and a restored one does not; run `balsa backup schedule "
                + options + "`, or `balsa backup schedule --off` if this is a drill";
    }
}
