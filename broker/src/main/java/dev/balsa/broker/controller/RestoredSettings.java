package dev.balsa.broker.controller;

import dev.balsa.broker.config.DeclaredOption.Trait;
import dev.balsa.broker.config.OptionCatalog;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.security.access.Acl;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.AclPermission;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.broker.security.access.ResourceType;
import dev.balsa.broker.security.access.SecurityEntry;
import dev.balsa.broker.security.access.SecurityImage;
import dev.balsa.proto.internal.v1.ConfigsChanged;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Adds the users, ACLs, quotas and options of a backup, and removes them again if its restore fails. The job has a
 * hash of each one that it adds, so whatever an administrator sets meanwhile stays.
 */
public record RestoredSettings(MetadataImage image, OptionCatalog catalog) {
    private static final int MAX_REMOVALS = 1_000;

    /** Returns the hashes of the settings that the cluster lacks. */
    public List<Long> missing(List<MetadataRecord> settings) {
        List<Long> hashes = new ArrayList<>();
        for (MetadataRecord setting : settings) {
            if (setting.hasConfigsChanged()) {
                ConfigScope scope = ConfigScope.of(setting.getConfigsChanged());
                missing(setting.getConfigsChanged()).forEach((name, value) -> hashes.add(hash(scope, name, value)));
            }
            missingEntry(setting).ifPresent(entry -> hashes.add(hash(entry)));
        }
        return hashes;
    }

    Stream<MetadataRecord> add(MetadataRecord setting) {
        if (setting.hasConfigsChanged()) {
            ConfigScope scope = ConfigScope.of(setting.getConfigsChanged());
            NavigableMap<String, String> merged = missing(setting.getConfigsChanged());
            merged.putAll(image.configs(scope));
            return Stream.of(MetadataRecords.configsChanged(scope, merged));
        }
        return missingEntry(setting).isPresent() ? Stream.of(setting) : Stream.empty();
    }

    /** With the original's schedule, a drill would add backups of old records to the store as the newest ones. */
    private NavigableMap<String, String> missing(ConfigsChanged options) {
        NavigableMap<String, String> missing = new TreeMap<>(options.getConfigsMap());
        catalog.names(Trait.GUARDS_BACKUPS).forEach(missing::remove);
        image.configs(ConfigScope.of(options)).keySet().forEach(missing::remove);
        return missing;
    }

    private Optional<SecurityEntry> missingEntry(MetadataRecord setting) {
        return MetadataRecords.securityEntry(setting)
                .filter(entry -> !image.security().entries().containsKey(entry.key()));
    }

    /** Removes as many of the job's settings as fit into an entry, and forgets their hashes after the last. */
    List<MetadataRecord> remove(StoredBackupJob job) {
        if (job.getAddedSettingsCount() == 0) {
            return List.of();
        }
        Set<Long> added = Set.copyOf(job.getAddedSettingsList());
        List<MetadataRecord> records = new ArrayList<>(securityRemovals(added));
        image.dynamicConfigs().forEach((scope, options) -> {
            NavigableMap<String, String> kept = new TreeMap<>(options);
            if (kept.entrySet().removeIf(option -> added.contains(hash(scope, option.getKey(), option.getValue())))) {
                records.add(MetadataRecords.configsChanged(scope, kept));
            }
        });
        if (records.size() > MAX_REMOVALS) {
            return records.subList(0, MAX_REMOVALS);
        }
        records.add(forget(job));
        return records;
    }

    /** Keeps the job's settings for good. */
    MetadataRecord forget(StoredBackupJob job) {
        return MetadataRecords.backupsChanged(
                image.backups().withJob(job.toBuilder().clearAddedSettings().build()));
    }

    /** Removes nothing if an administrator has meanwhile come to rely on a restored user or ACL. */
    private List<MetadataRecord> securityRemovals(Set<Long> added) {
        List<MetadataRecord> removals = image.security().entries().values().stream()
                .filter(entry -> added.contains(hash(entry)))
                // No ACL that allows something is left without those that limit it.
                .sorted(Comparator.comparing(
                        entry -> entry instanceof Acl acl && acl.permission() == AclPermission.DENY))
                .map(entry -> MetadataRecords.securityChanged(entry, true))
                .toList();
        SecurityImage after = new ImageBuilder(image).applyAll(removals).image().security();
        boolean wasBootstrapped =
                after.entries().values().stream().anyMatch(SecurityEntry.Bootstrapped.class::isInstance);
        return wasBootstrapped && hasAdministrator(image.security()) && !hasAdministrator(after) ? List.of() : removals;
    }

    private boolean hasAdministrator(SecurityImage security) {
        Set<String> removedUsers = image.security().users().stream()
                .filter(user -> security.user(user.name()) == null)
                .map(user -> "User:" + user.name())
                .collect(Collectors.toSet());
        return security.acls().stream()
                .anyMatch(acl -> acl.type() == ResourceType.CLUSTER
                        && !removedUsers.contains(acl.principal())
                        && security.allows(acl.principal(), acl.host(), AclOperation.ALTER, Resource.CLUSTER));
    }

    private static long hash(ConfigScope scope, String name, String value) {
        return hash(MetadataRecords.configsChanged(scope, new TreeMap<>(Map.of(name, value))));
    }

    private static long hash(SecurityEntry entry) {
        return hash(MetadataRecords.securityChanged(entry, false));
    }

    private static long hash(MetadataRecord setting) {
        return UUID.nameUUIDFromBytes(setting.toByteArray()).getLeastSignificantBits();
    }
}
