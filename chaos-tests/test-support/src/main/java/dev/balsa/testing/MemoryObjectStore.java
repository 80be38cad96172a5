package dev.balsa.testing;

import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;

/** An object store in memory, with faults. Deterministic and thread-safe. */
public final class MemoryObjectStore implements ObjectStore {
    /** The methods of the store. */
    public enum Operation {
        PUT,
        GET,
        HEAD,
        COPY,
        LIST,
        DELETE
    }

    /** @param key the prefix of a listing, or the target of a copy */
    public record Call(Operation operation, String key) {}

    /** The result of a call. Failures are of the kind UNAVAILABLE. */
    public enum Outcome {
        SUCCEED,
        FAIL,
        FAIL_AFTER_EFFECT,
        /** Fails, and takes effect in {@link #applyLateEffects}. */
        LATE_EFFECT
    }

    /** Sees each call before it takes effect, on the caller's thread. May block or throw. */
    public interface Faults {
        Outcome decide(Call call) throws IOException;
    }

    private final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();
    private final Queue<Runnable> lateEffects = new ConcurrentLinkedQueue<>();
    private volatile boolean isVersioned;
    private volatile Faults faults = _ -> Outcome.SUCCEED;

    /** Replaces the faults, as {@link #setDown} and {@link #block} do too. */
    public void setFaults(Faults next) {
        faults = next;
    }

    public void setDown(boolean isDown) {
        setFaults(_ -> isDown ? Outcome.FAIL : Outcome.SUCCEED);
    }

    /** Blocks the matching calls until the returned action is run. */
    public Runnable block(Predicate<Call> when) {
        CompletableFuture<Outcome> released = new CompletableFuture<>();
        setFaults(call -> when.test(call) ? released.join() : Outcome.SUCCEED);
        return () -> released.complete(Outcome.SUCCEED);
    }

    public void applyLateEffects() {
        for (Runnable effect = lateEffects.poll(); effect != null; effect = lateEffects.poll()) {
            effect.run();
        }
    }

    /** Sets what {@link #isVersioned} returns. No versions are kept. */
    public void setVersioned(boolean versioned) {
        isVersioned = versioned;
    }

    @Override
    public boolean isVersioned() {
        return isVersioned;
    }

    /** Flips a bit of an object. */
    public void corrupt(String key, int position) {
        byte[] bytes = Objects.requireNonNull(objects.get(key), key).clone();
        bytes[position] ^= 1;
        objects.put(key, bytes);
    }

    public void lose(String key) {
        objects.remove(key);
    }

    /** Returns the objects below a prefix, regardless of faults. The arrays must not be modified. */
    public NavigableMap<String, byte[]> contents(String prefix) {
        return new TreeMap<>(objects.subMap(prefix, prefix + Character.MAX_VALUE));
    }

    @Override
    public void put(String key, long sizeBytes, Content content) throws IOException {
        ObjectStore.requireKey(key);
        try (InputStream in = content.open()) {
            byte[] bytes = in.readNBytes(Math.toIntExact(sizeBytes));
            if (bytes.length < sizeBytes) {
                throw new EOFException("the content is shorter than " + sizeBytes + " bytes");
            }
            call(Operation.PUT, key, () -> objects.put(key, bytes));
        }
    }

    @Override
    public byte[] get(String key, long position, int length) throws IOException {
        call(Operation.GET, ObjectStore.requireKey(key), () -> {});
        byte[] bytes = require(key);
        return Arrays.copyOfRange(
                bytes, (int) Math.min(position, bytes.length), (int) Math.min(position + length, bytes.length));
    }

    @Override
    public OptionalLong head(String key) throws IOException {
        call(Operation.HEAD, ObjectStore.requireKey(key), () -> {});
        byte[] bytes = objects.get(key);
        return bytes == null ? OptionalLong.empty() : OptionalLong.of(bytes.length);
    }

    @Override
    public void copy(String fromKey, String toKey) throws IOException {
        byte[] bytes = require(fromKey);
        call(Operation.COPY, ObjectStore.requireKey(toKey), () -> objects.put(toKey, bytes));
    }

    @Override
    public Page list(String prefix, String token) throws IOException {
        call(Operation.LIST, prefix, () -> {});
        List<Listed> found = objects.tailMap(token.isEmpty() ? prefix : token, false).entrySet().stream()
                .takeWhile(object -> object.getKey().startsWith(prefix))
                .limit(PAGE_OBJECTS)
                .map(object -> new Listed(object.getKey(), object.getValue().length))
                .toList();
        // Real stores do not agree on an order, so callers must not expect one.
        return new Page(
                found.reversed(),
                found.size() < PAGE_OBJECTS ? "" : found.getLast().key());
    }

    @Override
    public void delete(String key) throws IOException {
        call(Operation.DELETE, ObjectStore.requireKey(key), () -> objects.remove(key));
    }

    private byte[] require(String key) throws ObjectStoreException {
        byte[] bytes = objects.get(key);
        if (bytes == null) {
            throw ObjectStoreException.notFound(key);
        }
        return bytes;
    }

    private void call(Operation operation, String key, Runnable effect) throws IOException {
        Outcome outcome = faults.decide(new Call(operation, key));
        switch (outcome) {
            case SUCCEED, FAIL_AFTER_EFFECT -> effect.run();
            case LATE_EFFECT -> lateEffects.add(effect);
            case FAIL -> {}
        }
        if (outcome != Outcome.SUCCEED) {
            throw new ObjectStoreException(
                    ObjectStoreException.Kind.UNAVAILABLE, "the object store failed to " + operation + " " + key);
        }
    }
}
