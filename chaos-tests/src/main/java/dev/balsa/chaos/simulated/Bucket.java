package dev.balsa.chaos.simulated;

import com.google.protobuf.ByteString;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.proto.v1.BackupCondition;
import dev.balsa.testing.MemoryObjectStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The objects of a simulated store. A defect changes only what the brokers see: the originals stay intact, for the
 * checks and for the operator. Fails the run as soon as a manifest names an object without an intact original.
 */
final class Bucket {
    /** What the brokers see of an object, until it is written, deleted or {@linkplain #putBack put back}. */
    sealed interface Defect {
        record Missing() implements Defect {}

        /** HEAD succeeds and GET fails, as in MinIO for an object whose data has rotted. */
        record Unreadable() implements Defect {}

        record Corrupt(ByteString content) implements Defect {}
    }

    private final MemoryObjectStore objects = new MemoryObjectStore();
    private final Map<String, Defect> defects = new TreeMap<>();
    private final Coverage coverage;

    /** By URL, the buckets that a broker of this one can read backups from. */
    private final Map<String, Bucket> reachable;

    private final String url;

    /** The keys that each backup needs, with all second copies but without its manifest, by its id. */
    private final Map<String, Set<String>> backups = new TreeMap<>();

    /** A late write may bring a deleted manifest back for a while. */
    private final Set<String> deleted = new HashSet<>();

    /** The ids of the backups whose deletion is committed. */
    private final Set<String> deletedBackups = new HashSet<>();

    /** The ids of the backups whose manifests the brokers may have missed when they deleted them. */
    private final Set<String> hiddenBackups = new HashSet<>();

    /** The ids of the backups whose manifests a late write or an older copy of the store has brought back. */
    private final Set<String> returnedBackups = new TreeSet<>();

    private BiPredicate<String, String> failingCalls = (_, _) -> false;
    private BiPredicate<String, String> rejectedCalls = (_, _) -> false;
    private Predicate<String> isOmitted = _ -> false;
    private @Nullable ObjectLocks locks;
    private long writes;
    private long spareBytes = Long.MAX_VALUE;
    private boolean expectsCorruption;

    /** Keeps aside what is written here. */
    private @Nullable Bucket successor;

    Bucket(Coverage coverage) {
        this(coverage, new HashMap<>());
    }

    private Bucket(Coverage coverage, Map<String, Bucket> reachable) {
        this.coverage = coverage;
        this.reachable = reachable;
        this.url = "s3://simulated" + (reachable.isEmpty() ? "" : "-" + reachable.size());
        reachable.put(url, this);
    }

    String url() {
        return url;
    }

    Optional<Bucket> at(String otherUrl) {
        return Optional.ofNullable(reachable.get(otherUrl));
    }

    /** Returns the originals, for reading only. */
    MemoryObjectStore objects() {
        return objects;
    }

    Coverage coverage() {
        return coverage;
    }

    long spareBytes() {
        return spareBytes;
    }

    /** Sets what the store reports, which limits no upload. */
    void reportSpare(long bytes) {
        spareBytes = bytes;
    }

    /** Selects, by operation and key, the calls that fail for every machine. */
    void fail(BiPredicate<String, String> calls) {
        failingCalls = calls;
    }

    boolean fails(String operation, String key) {
        return failingCalls.test(operation, key);
    }

    /** Selects, by operation and key, the calls that the bucket's policy denies. */
    void reject(BiPredicate<String, String> calls) {
        rejectedCalls = calls;
    }

    /** Selects the keys that listings lack. */
    void omit(Predicate<String> keys) {
        isOmitted = keys;
    }

    boolean rejects(String operation, String key) {
        return rejectedCalls.test(operation, key);
    }

    /** Turns on versioning, and returns the locks, which have no default retention yet. */
    ObjectLocks enableVersioning(Instant start, LongSupplier nowMs) {
        locks = locks == null ? new ObjectLocks(start, nowMs) : locks;
        return locks;
    }

    /** Empty unless the bucket is versioned. */
    Optional<ObjectLocks> locks() {
        return Optional.ofNullable(locks);
    }

    /** Counts uploads and deletions, each of which adds a version to a versioned bucket. */
    long writes() {
        return writes;
    }

    /** Stops verifying new manifests, which may inherit an object whose original a test has corrupted. */
    void expectCorruption() {
        expectsCorruption = true;
    }

    // ---- defects ----

    void addDefect(String key, Defect defect) {
        defects.put(key, defect);
        if (isManifest(key) && defect instanceof Defect.Missing) {
            hiddenBackups.add(ObjectKeys.backupId(key));
        }
    }

    boolean hasDefect(String key) {
        return defects.containsKey(key);
    }

    /** Whether the brokers find the object, intact or not. */
    boolean shows(String key) {
        return original(key) != null && !(defects.get(key) instanceof Defect.Missing);
    }

    /** Whether the object has a defect, and the store has no second copy or intact segment to rebuild it from. */
    boolean isLost(String key) {
        return hasDefect(key)
                && !isManifest(key)
                && ObjectKeys.otherCopy(key)
                        .or(() -> ObjectKeys.SegmentKey.parse(key).map(ObjectKeys.SegmentKey::logKey))
                        .map(source -> hasDefect(source) || original(source) == null)
                        .orElse(true);
    }

    void putBack() {
        locks().ifPresent(all -> defects.keySet().forEach(all::onUpload));
        defects.clear();
    }

    /** Returns the keys that a backup needs; none if it is deleted. */
    Set<String> keysOf(String backupId) {
        return backups.getOrDefault(backupId, Set.of());
    }

    // ---- other buckets ----

    Bucket empty() {
        return new Bucket(coverage, reachable);
    }

    /** Returns another bucket with the originals, which does not verify manifests. */
    Bucket copy() {
        Bucket copy = new Bucket(new Coverage(), reachable);
        objects.contents("").forEach(copy::putUnchecked);
        copy.expectCorruption();
        return copy;
    }

    /** Gives that bucket the originals of later writes, which its brokers do not see. Null ends that. */
    void setSuccessor(@Nullable Bucket next) {
        successor = next;
    }

    /** Markers are not kept aside, since only an operator can supply one that is missing. */
    private void keepAside(String key, byte[] bytes) {
        byte[] before = original(key);
        if (!Arrays.equals(before, bytes) && !key.contains("/ownership/")) {
            put(key, bytes);
            if (!isMarker(key)) {
                addDefect(key, before == null ? new Defect.Missing() : new Defect.Corrupt(ByteString.copyFrom(before)));
            }
        }
    }

    // ---- what the brokers see ----

    byte[] get(String key, long position, int length) throws IOException {
        return switch (defects.get(key)) {
            case null -> objects.get(key, position, length);
            case Defect.Missing _ -> throw ObjectStoreException.notFound(key);
            case Defect.Unreadable _ ->
                throw new ObjectStoreException(ObjectStoreException.Kind.UNAVAILABLE, "the simulated store failed");
            case Defect.Corrupt(ByteString content) ->
                content.substring((int) Math.min(position, content.size()), (int)
                                Math.min(position + length, content.size()))
                        .toByteArray();
        };
    }

    OptionalLong head(String key) throws IOException {
        return switch (defects.get(key)) {
            case Defect.Missing _ -> OptionalLong.empty();
            case Defect.Corrupt(ByteString content) -> OptionalLong.of(content.size());
            case null, default -> objects.head(key);
        };
    }

    ObjectStore.Page list(String prefix, String token) throws IOException {
        ObjectStore.Page page = objects.list(prefix, token);

        List<ObjectStore.Listed> shown = new ArrayList<>();
        for (ObjectStore.Listed object : page.objects()) {
            if (!isOmitted.test(object.key())) {
                head(object.key()).ifPresent(size -> shown.add(new ObjectStore.Listed(object.key(), size)));
            }
        }
        return new ObjectStore.Page(shown, page.nextToken());
    }

    // ---- changes ----

    static boolean isMarker(String key) {
        return key.contains("/markers/");
    }

    static boolean isManifest(String key) {
        return key.endsWith(".manifest");
    }

    boolean wasDeleted(String key) {
        return deleted.contains(key);
    }

    /** The cluster cannot tell such a backup from one that an operator has undeleted, although it may lack its data. */
    boolean hasReturned(String backupId) {
        return returnedBackups.contains(backupId);
    }

    /** A controller on the former store may have found a backup there that was deleted only here. */
    void expectReturnOfBackupsIn(Bucket former) {
        deleted.stream()
                .filter(key -> isManifest(key) && former.shows(key))
                .forEach(key -> returnedBackups.add(ObjectKeys.backupId(key)));
    }

    Set<String> returnedBackups() {
        return returnedBackups;
    }

    void onBackupsDeleted(List<String> backupIds) {
        deletedBackups.addAll(backupIds);
    }

    void put(String key, byte[] bytes) {
        if (isManifest(key) && deleted.contains(key)) {
            returnedBackups.add(ObjectKeys.backupId(key));
        }
        putUnchecked(key, bytes);
        if (key.endsWith(".log")) {
            coverage.count(Coverage.Event.SEGMENTS_UPLOADED);
        } else if (key.startsWith(ObjectKeys.MANIFESTS) && !expectsCorruption) {
            onManifest(key);
        }
        if (successor != null) {
            successor.keepAside(key, bytes);
        }
    }

    void putUnchecked(String key, byte[] bytes) {
        try {
            objects.put(key, bytes);
            defects.remove(key);
            writes++;
            locks().ifPresent(all -> all.onUpload(key));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void onManifest(String key) {
        String backupId = ObjectKeys.backupId(key);
        try {
            BackupManifest manifest = StoredObjects.readManifest(objects, key);
            if (!deletedBackups.contains(backupId) && !deleted.contains(key)) {
                List<StoredObject> named = objectsOf(manifest);
                boolean isPartial = manifest.getBackup().getCondition() == BackupCondition.BACKUP_CONDITION_CORRUPT;
                for (StoredObject object : named) {
                    // A rollback can bring back segments whose objects were deleted.
                    if (!deleted.contains(object.getKey())
                            || !(isPartial || object.getKey().endsWith(".idx"))) {
                        StoredObjects.verify(objects, object);
                    }
                }
                locks().ifPresent(all -> all.check(
                        manifest,
                        named.stream()
                                .map(StoredObject::getKey)
                                .filter(one -> !hasDefect(one) && !deleted.contains(one))));
                backups.put(backupId, named.stream().map(StoredObject::getKey).collect(Collectors.toSet()));
                coverage.count(Invariant.BACKUP_OBJECTS);
            }
        } catch (IOException e) {
            throw Invariant.BACKUP_OBJECTS.violation(key + " was written, but " + e.getMessage(), e);
        }
    }

    /** Returns both copies of everything that a backup needs, except its manifest. */
    List<StoredObject> objectsOf(BackupManifest manifest) throws IOException {
        List<StoredObject> named = new ArrayList<>();
        StoredObjects.walk(objects, manifest, object -> named.addAll(StoredObjects.copies(object)));
        return named;
    }

    void delete(String key) {
        deleted.add(key);
        writes++;
        if (isManifest(key)) {
            backups.remove(ObjectKeys.backupId(key));
            if (successor != null && successor.shows(key)) {
                // The copy keeps the manifest, and the broker may be moved there while it deletes the backup's data.
                successor.hiddenBackups.add(ObjectKeys.backupId(key));
                successor.returnedBackups.add(ObjectKeys.backupId(key));
            }
        }
        backups.keySet()
                .removeIf(id -> coverage.allows(
                        Allowance.RETURNED_BACKUP, deletedBackups.contains(id) && hiddenBackups.contains(id)));
        if (backups.values().stream().anyMatch(needed -> needed.contains(key))) {
            throw Invariant.BACKUP_OBJECTS.violation(key + " was deleted, although a backup needs it");
        }
        objects.lose(key);
        defects.remove(key);
        coverage.count(Coverage.Event.OBJECTS_DELETED);
    }

    byte @Nullable [] original(String key) {
        return objects.contents(key).get(key);
    }
}
