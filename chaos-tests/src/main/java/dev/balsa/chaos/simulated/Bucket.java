package dev.balsa.chaos.simulated;

import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.testing.MemoryObjectStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiPredicate;

/** The objects of a simulated store. Fails the run as soon as a manifest names a missing or damaged object. */
final class Bucket {
    private final MemoryObjectStore objects = new MemoryObjectStore();
    /** The corrupt content that brokers read for some objects. The originals stay intact for the checks. */
    private final MemoryObjectStore corrupted = new MemoryObjectStore();

    private final Coverage coverage;

    /** The keys that each manifest names. */
    private final Map<String, Set<String>> manifests = new TreeMap<>();

    /** A late write may bring a deleted manifest back for a while. */
    private final Set<String> deleted = new HashSet<>();

    private BiPredicate<String, String> failingCalls = (_, _) -> false;
    private boolean expectsCorruption;

    Bucket(Coverage coverage) {
        this.coverage = coverage;
    }

    /** For reading only. */
    MemoryObjectStore objects() {
        return objects;
    }

    Coverage coverage() {
        return coverage;
    }

    /** Selects, by operation and key, the calls that fail for every machine. */
    void fail(BiPredicate<String, String> calls) {
        failingCalls = calls;
    }

    boolean fails(String operation, String key) {
        return failingCalls.test(operation, key);
    }

    /** Stops verifying new manifests, which may inherit an object that a test has corrupted. */
    void expectCorruption() {
        expectsCorruption = true;
    }

    /** Replaces an object for the brokers, until it is written, deleted or {@linkplain #putBack put back}. */
    void corrupt(String key, byte[] bytes) {
        try {
            corrupted.put(key, bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    boolean isCorrupt(String key) {
        return corrupted.contents(key).containsKey(key);
    }

    /** Returns the store from which a broker reads this key. */
    MemoryObjectStore holding(String key) {
        return isCorrupt(key) ? corrupted : objects;
    }

    void putBack() {
        corrupted.contents("").keySet().forEach(corrupted::lose);
    }

    /** Returns the corrupt objects of each backup that has any, by the key of its manifest. */
    SortedMap<String, List<String>> corruptBackups() {
        SortedMap<String, List<String>> backups = new TreeMap<>();
        manifests.forEach((manifest, keys) -> backups.put(
                manifest, keys.stream().filter(this::isCorrupt).sorted().toList()));
        backups.values().removeIf(List::isEmpty);
        return backups;
    }

    static boolean isSegment(String key) {
        return key.contains("/topics/") && key.endsWith(".log");
    }

    Bucket copy() {
        Bucket copy = new Bucket(new Coverage());
        objects.contents("").forEach(copy::putUnchecked);
        return copy;
    }

    Set<String> deletedKeys() {
        return Collections.unmodifiableSet(deleted);
    }

    boolean isInBackup(String key) {
        return manifests.values().stream().anyMatch(named -> named.contains(key));
    }

    void put(String key, byte[] bytes) {
        putUnchecked(key, bytes);
        if (isSegment(key)) {
            coverage.count(Coverage.Event.SEGMENTS_UPLOADED);
        } else if (key.startsWith(ObjectKeys.MANIFESTS) && !deleted.contains(key) && !expectsCorruption) {
            manifests.put(key, verify(key));
            coverage.count(Invariant.BACKUP_OBJECTS);
        }
    }

    void putUnchecked(String key, byte[] bytes) {
        try {
            objects.put(key, bytes);
            corrupted.lose(key);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Set<String> verify(String manifest) {
        Set<String> keys = new HashSet<>(Set.of(manifest));
        try {
            List<StoredObject> named = new ArrayList<>();
            StoredObjects.walk(objects, StoredObjects.readManifest(objects, manifest), named::add);
            for (StoredObject object : named) {
                StoredObjects.verify(objects, object);
                keys.add(object.getKey());
            }
        } catch (IOException e) {
            throw Invariant.BACKUP_OBJECTS.violation(manifest + " was written, but " + e.getMessage(), e);
        }
        return keys;
    }

    void delete(String key) {
        deleted.add(key);
        manifests.remove(key);
        if (isInBackup(key)) {
            throw Invariant.BACKUP_OBJECTS.violation(key + " was deleted, although a backup needs it");
        }
        objects.lose(key);
        corrupted.lose(key);
        coverage.count(Coverage.Event.OBJECTS_DELETED);
    }
}
