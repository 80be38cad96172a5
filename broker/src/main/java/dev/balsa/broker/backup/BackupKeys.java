package dev.balsa.broker.backup;

import static dev.balsa.broker.config.DeclaredOption.Trait.DYNAMIC;
import static dev.balsa.broker.config.DeclaredOption.Trait.FILE;
import static dev.balsa.broker.config.DeclaredOption.Trait.GUARDS_BACKUPS;

import dev.balsa.broker.config.DeclaredOption;
import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.config.ConfigType;
import java.util.List;

/** Declares the broker options of backups, and of the garbage collection and the scrub of the object store. */
public final class BackupKeys {
    public static final ConfigKey<Long> INTERVAL_MS = new ConfigKey<>(
            "backup.interval.ms",
            ConfigType.atLeast(0),
            "0",
            "Time between the starts of scheduled backups; 0 for none. A cluster without topics takes none.");
    public static final ConfigKey<Integer> KEEP = new ConfigKey<>(
            "backup.keep",
            ConfigType.number(1, 1_000),
            "7",
            "Number of scheduled backups to keep. A lower value affects existing backups only if it is set at run time.");
    public static final ConfigKey<Long> STORE_TAKEOVER = new ConfigKey<>(
            "object.store.takeover",
            ConfigType.longNumber(0, 1L << 50),
            "0",
            "Takes the cluster's objects over from a stopped copy of the cluster whose last ownership epoch is at most this number.");
    static final ConfigKey<Integer> GC_INTERVAL_MS = new ConfigKey<>(
            "object.store.gc.interval.ms",
            ConfigType.number(100, 86_400_000),
            "300000",
            "Interval at which the active controller deletes the objects that no topic or backup needs.");
    static final ConfigKey<Long> SCRUB_INTERVAL_MS = new ConfigKey<>(
            "object.store.scrub.interval.ms",
            ConfigType.longNumber(100, 31_536_000_000L),
            "604800000",
            "Time after a scrub until the active controller downloads and verifies all objects again. It checks much more often that they exist.");
    static final ConfigKey<Long> SCRUB_BYTES_PER_SECOND = new ConfigKey<>(
            "object.store.scrub.bytes.per.second",
            ConfigType.longNumber(1_024, Long.MAX_VALUE),
            "33554432",
            "Average rate at which the scrub downloads objects.");

    public static final List<DeclaredOption> ALL = List.of(
            DeclaredOption.of(INTERVAL_MS, FILE, DYNAMIC, GUARDS_BACKUPS),
            DeclaredOption.of(KEEP, FILE, DYNAMIC, GUARDS_BACKUPS),
            DeclaredOption.of(STORE_TAKEOVER, DYNAMIC, GUARDS_BACKUPS),
            DeclaredOption.of(GC_INTERVAL_MS, FILE),
            DeclaredOption.of(SCRUB_INTERVAL_MS, FILE),
            DeclaredOption.of(SCRUB_BYTES_PER_SECOND, FILE));

    private BackupKeys() {}
}
