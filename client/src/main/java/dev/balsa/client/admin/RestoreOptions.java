package dev.balsa.client.admin;

import java.util.Map;

/**
 * How to restore a backup. Derive an instance from {@link #DEFAULT}.
 *
 * @param replicationFactor 0 for each topic's own, or the number of brokers if that is lower
 * @param configs options to set on every restored topic, such as a longer retention: records keep their age
 * @param sourceUrl as for {@link BackupAdmin#list(String)}
 * @param dryRun only checks names, options, free space and objects; the job ends as the restore would
 * @param partial restores what survives of a corrupt backup; consumers skip the lost offsets, and a transaction may
 *     lack some of its records
 * @param pastBackup continues each tiered partition through the segments that were uploaded after the backup; a
 *     transaction may then lack the records of some partitions, and groups and queues repeat records
 */
public record RestoreOptions(
        int replicationFactor,
        Map<String, String> configs,
        String sourceUrl,
        boolean dryRun,
        boolean partial,
        boolean pastBackup) {
    /** Restores exactly the backup, from the cluster's own store. */
    public static final RestoreOptions DEFAULT = new RestoreOptions(0, Map.of(), "", false, false, false);

    public RestoreOptions {
        configs = Map.copyOf(configs);
    }

    public RestoreOptions withReplicationFactor(int replicationFactor) {
        return new RestoreOptions(replicationFactor, configs, sourceUrl, dryRun, partial, pastBackup);
    }

    public RestoreOptions withConfigs(Map<String, String> configs) {
        return new RestoreOptions(replicationFactor, configs, sourceUrl, dryRun, partial, pastBackup);
    }

    public RestoreOptions withSourceUrl(String sourceUrl) {
        return new RestoreOptions(replicationFactor, configs, sourceUrl, dryRun, partial, pastBackup);
    }

    public RestoreOptions withDryRun(boolean dryRun) {
        return new RestoreOptions(replicationFactor, configs, sourceUrl, dryRun, partial, pastBackup);
    }

    public RestoreOptions withPartial(boolean partial) {
        return new RestoreOptions(replicationFactor, configs, sourceUrl, dryRun, partial, pastBackup);
    }

    public RestoreOptions withPastBackup(boolean pastBackup) {
        return new RestoreOptions(replicationFactor, configs, sourceUrl, dryRun, partial, pastBackup);
    }
}
