package dev.balsa.broker.replication.statemachine;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * An immutable map by name that keeps only a part of its values in the heap: the active ones, those that are not saved
 * yet, and a bounded cache of idle ones. It reads the others from the last checkpoint, so a lookup may block briefly.
 *
 * <p>A value is evicted only when the checkpoint has it. The table is therefore exact for every state at or after the
 * checkpoint. In an older state, a lookup may find a newer committed value.
 *
 * <p>Methods that read the checkpoint throw {@link java.io.UncheckedIOException} if that fails.
 */
public final class CachedTable<V> {
    /** Orders names by code point, as their UTF-8 keys are. */
    public static final Comparator<String> NAME_ORDER = CachedTable::compareNames;

    static final int PAGE_SIZE = 256;
    private static final long TOMBSTONE_BYTES = 256;
    private static final int SLOTS_PER_TOMBSTONE = 8;

    /** The values of the last checkpoint. Thread-safe. */
    public interface Storage<V> {
        @Nullable
        V get(String name);

        /** Like {@link #get}, but may leave out the bulk of the value. */
        default @Nullable V getSummary(String name) {
            return get(name);
        }

        /** Returns the first {@code limit} names that follow this one in {@link #NAME_ORDER}. */
        List<String> namesAfter(String name, int limit);
    }

    /** Classifies values, in constant time. */
    public interface Weigher<V> {
        /** An estimate of the heap that the value retains. */
        long sizeBytes(V value);

        /** Whether the value needs no timer, and so may leave the heap. */
        boolean isIdle(V value);
    }

    /**
     * @param value null for a removal, which hides the saved value
     * @param version of the table when the slot was written; not positive if it was loaded
     */
    private record Slot<V>(@Nullable V value, long version) {}

    /**
     * @param count the number of values
     * @param evicted the number of values that have no slot
     * @param bytes the size of all values
     * @param activeBytes the size of the values that are not idle
     * @param idleBytes the heap of the other slots
     */
    public record Sizes(long count, long evicted, long bytes, long activeBytes, long idleBytes) {}

    /** Slots that may be dropped unless they have changed after this version. */
    record Eviction(List<String> names, long savedVersion) {}

    private final Weigher<V> weigher;
    private final @Nullable Storage<V> storage;
    private final TreePMap<String, Slot<V>> slots;
    private final long version;
    private final Sizes sizes;

    private CachedTable(
            Weigher<V> weigher,
            @Nullable Storage<V> storage,
            TreePMap<String, Slot<V>> slots,
            long version,
            Sizes sizes) {
        this.weigher = weigher;
        this.storage = storage;
        this.slots = slots;
        this.version = version;
        this.sizes = sizes;
    }

    /** Returns a table that has no checkpoint and never evicts. */
    public static <V> CachedTable<V> empty(Weigher<V> weigher) {
        return new CachedTable<>(weigher, null, TreePMap.empty(NAME_ORDER), 0, new Sizes(0, 0, 0, 0, 0));
    }

    public Sizes sizes() {
        return sizes;
    }

    public @Nullable V get(String name) {
        Slot<V> slot = slots.get(name);
        return slot == null ? getEvicted(name) : slot.value();
    }

    /** Like {@link #get}, but an evicted value may lack its bulk, which is much faster to read. */
    public @Nullable V getSummary(String name) {
        return slots.containsKey(name) || storage == null || sizes.evicted() == 0
                ? getResident(name)
                : storage.getSummary(name);
    }

    private @Nullable V getEvicted(String name) {
        return storage == null || sizes.evicted() == 0 ? null : storage.get(name);
    }

    /** Returns the value if it is in the heap, as every active one is. Never blocks. */
    public @Nullable V getResident(String name) {
        Slot<V> slot = slots.get(name);
        return slot == null ? null : slot.value();
    }

    /** Returns the values in the heap, which include all active ones, by name. Never blocks. */
    public List<V> resident() {
        List<V> values = new ArrayList<>();
        for (Map.Entry<String, Slot<V>> entry : slots.entrySet()) {
            V value = entry.getValue().value();
            if (value != null) {
                values.add(value);
            }
        }
        return values;
    }

    /** Returns all values whose names follow this one, in order. They are read page by page. Not for event loops. */
    public Iterable<V> valuesAfter(String name) {
        return valuesAfter(name, this::get);
    }

    /** @param lookup returns null to skip a name */
    public Iterable<V> valuesAfter(String name, Function<String, @Nullable V> lookup) {
        return () -> Stream.iterate(namesAfter(name), names -> !names.isEmpty(), names -> namesAfter(names.getLast()))
                .flatMap(List::stream)
                .<V>mapMulti((each, values) ->
                        Optional.ofNullable(lookup.apply(each)).ifPresent(values))
                .iterator();
    }

    /**
     * Returns the next page of names, which is empty only at the end. Some may have been removed. Not for event loops.
     */
    List<String> namesAfter(String name) {
        SortedSet<String> names = new TreeSet<>(NAME_ORDER);
        for (String next = slots.higherKey(name);
                next != null && names.size() < PAGE_SIZE;
                next = slots.higherKey(next)) {
            names.add(next);
        }
        if (storage != null && sizes.evicted() > 0) {
            names.addAll(storage.namesAfter(name, PAGE_SIZE));
        }
        return names.stream().limit(PAGE_SIZE).toList();
    }

    /** Returns a table with this value in the heap, for a caller that is about to look it up repeatedly. */
    public CachedTable<V> withResident(String name) {
        V value = slots.containsKey(name) ? null : getEvicted(name);
        return value == null ? this : replace(name, null, value, value);
    }

    /** @param value null to remove the name */
    public CachedTable<V> with(String name, @Nullable V value) {
        Slot<V> slot = slots.get(name);
        return replace(name, slot, slot == null ? getEvicted(name) : slot.value(), value);
    }

    private CachedTable<V> replace(String name, @Nullable Slot<V> old, @Nullable V before, @Nullable V after) {
        Slot<V> slot = new Slot<>(after, version + 1);
        Sizes changed = new Sizes(
                sizes.count() + (after == null ? 0 : 1) - (before == null ? 0 : 1),
                sizes.evicted() - (old == null && before != null ? 1 : 0),
                sizes.bytes() + sizeBytes(after) - sizeBytes(before),
                sizes.activeBytes() + activeBytes(slot) - activeBytes(old),
                sizes.idleBytes() + idleBytes(slot) - idleBytes(old));
        return new CachedTable<>(weigher, storage, slots.plus(name, slot), slot.version(), changed);
    }

    /** Returns at least the names whose values have changed since a predecessor of this table. */
    public List<String> changedSince(CachedTable<V> before) {
        List<String> names = new ArrayList<>();
        if (version > before.version) {
            for (Map.Entry<String, Slot<V>> entry : slots.entrySet()) {
                if (entry.getValue().version() > before.version) {
                    names.add(entry.getKey());
                }
            }
        }
        return names;
    }

    /**
     * Selects the least recently written idle values that {@code saved} has, if the idle ones exceed the cache. The
     * latest stays, or a single large value would be read again for every change. Otherwise selects the saved
     * removals, once they are numerous enough to pay for the scan.
     */
    Eviction planEviction(CachedTable<V> saved, long cacheBytes) {
        List<String> names = new ArrayList<>();
        if (storage != null && sizes.idleBytes() > cacheBytes) {
            List<Map.Entry<String, Slot<V>>> candidates = slots.entrySet().stream()
                    .filter(entry -> entry.getValue().version() <= Math.min(saved.version, version - 1)
                            && idleBytes(entry.getValue()) > 0)
                    .sorted(Comparator.comparingLong(entry -> entry.getValue().version()))
                    .toList();
            long excessBytes = sizes.idleBytes() - cacheBytes * 3 / 4;
            for (int i = 0; i < candidates.size() && excessBytes > 0; i++) {
                names.add(candidates.get(i).getKey());
                excessBytes -= idleBytes(candidates.get(i).getValue());
            }
        } else if (storage != null && tombstones() > slots.size() / SLOTS_PER_TOMBSTONE) {
            slots.forEach((name, slot) -> {
                if (slot.value() == null && slot.version() <= saved.version) {
                    names.add(name);
                }
            });
        }
        return new Eviction(names, saved.version);
    }

    private long tombstones() {
        return slots.size() - (sizes.count() - sizes.evicted());
    }

    /** This table must be the one that has planned the eviction, or a successor. */
    CachedTable<V> evict(Eviction eviction) {
        TreePMap<String, Slot<V>> kept = slots;
        long evicted = sizes.evicted();
        long idleBytes = sizes.idleBytes();
        for (String name : eviction.names()) {
            Slot<V> slot = kept.get(name);
            if (slot != null && slot.version() <= eviction.savedVersion()) {
                kept = kept.minus(name);
                evicted += slot.value() == null ? 0 : 1;
                idleBytes -= idleBytes(slot);
            }
        }
        return new CachedTable<>(
                weigher,
                storage,
                kept,
                version,
                new Sizes(sizes.count(), evicted, sizes.bytes(), sizes.activeBytes(), idleBytes));
    }

    long sizeBytes(@Nullable V value) {
        return value == null ? 0 : weigher.sizeBytes(value);
    }

    private long activeBytes(@Nullable Slot<V> slot) {
        V value = slot == null ? null : slot.value();
        return value == null || weigher.isIdle(value) ? 0 : weigher.sizeBytes(value);
    }

    private long idleBytes(@Nullable Slot<V> slot) {
        if (slot == null) {
            return 0;
        }
        V value = slot.value();
        return value == null ? TOMBSTONE_BYTES : weigher.isIdle(value) ? weigher.sizeBytes(value) : 0;
    }

    private static int compareNames(String one, String other) {
        int length = Math.min(one.length(), other.length());
        for (int i = 0; i < length; i++) {
            if (one.charAt(i) != other.charAt(i)) {
                return Integer.compare(one.codePointAt(i), other.codePointAt(i));
            }
        }
        return one.length() - other.length();
    }

    /** Builds the table of a checkpoint. Keeps the active values, and fills the cache with the most recently used. */
    public static final class Loader<V> {
        private record Idle<V>(String name, V value, long usedAtMs) {}

        private final Weigher<V> weigher;
        private final Storage<V> storage;
        private final long cacheBytes;
        private final PriorityQueue<Idle<V>> idle = new PriorityQueue<>(Comparator.comparingLong(Idle::usedAtMs));
        private TreePMap<String, Slot<V>> slots = TreePMap.empty(NAME_ORDER);
        private long count;
        private long bytes;
        private long activeBytes;
        private long idleBytes;

        Loader(Weigher<V> weigher, Storage<V> storage, long cacheBytes) {
            this.weigher = weigher;
            this.storage = storage;
            this.cacheBytes = cacheBytes;
        }

        public void add(String name, V value, long usedAtMs) {
            long valueBytes = weigher.sizeBytes(value);
            count++;
            bytes += valueBytes;
            if (weigher.isIdle(value)) {
                idle.add(new Idle<>(name, value, usedAtMs));
                idleBytes += valueBytes;
                while (idleBytes > cacheBytes) {
                    idleBytes -= weigher.sizeBytes(idle.remove().value());
                }
            } else {
                slots = slots.plus(name, new Slot<>(value, 0));
                activeBytes += valueBytes;
            }
        }

        public CachedTable<V> build() {
            while (!idle.isEmpty()) {
                long version = -idle.size();
                Idle<V> oldest = idle.remove();
                slots = slots.plus(oldest.name(), new Slot<>(oldest.value(), version));
            }
            return new CachedTable<>(
                    weigher, storage, slots, 0, new Sizes(count, count - slots.size(), bytes, activeBytes, idleBytes));
        }
    }
}
