package dev.balsa.chaos.simulated;

import dev.balsa.log.io.ObjectStore;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Predicate;

/** The object store of a {@link ScriptedCluster}. Its faults affect the brokers, but not the test's own access. */
public final class ScriptedStore {
    private final Bucket bucket;

    ScriptedStore(Bucket bucket) {
        this.bucket = bucket;
    }

    /**
     * Fails the selected calls until {@link #heal}, in place of those selected before.
     *
     * @param calls receives the operation (get, head, list, put or delete) and the key; a copy is a put
     */
    public void fail(BiPredicate<String, String> calls) {
        bucket.fail(calls);
    }

    /** Like {@link #fail}, but as a policy denies them. The operations on locks are lock and extend. */
    public void reject(BiPredicate<String, String> calls) {
        bucket.reject(calls);
    }

    /** Leaves these keys out of listings, which still claim to be complete. */
    public void omit(Predicate<String> keys) {
        bucket.omit(keys);
    }

    /**
     * Turns on versioning, and locks later uploads for this time unless it is zero.
     *
     * @param now the time at which the clock of the store stands still; only the first call sets it
     */
    public void setDefaultRetention(Instant now, Duration retention, boolean isCompliance) {
        bucket.enableVersioning(now, () -> 0).setDefault(retention, isCompliance);
    }

    public Optional<ObjectStore.Lock> lock(String key) {
        return bucket.locks().flatMap(locks -> locks.of(key));
    }

    /** Counts uploads and deletions. */
    public long writes() {
        return bucket.writes();
    }

    public void reportSpare(long bytes) {
        bucket.reportSpare(bytes);
    }

    public void failAll() {
        fail((_, _) -> true);
    }

    public void heal() {
        fail((_, _) -> false);
    }

    /** Returns the URL under which the brokers can read backups from this store. A write there fails the test. */
    public String url() {
        return bucket.url();
    }

    /** Returns another store with the current objects, for {@link ScriptedBroker#useStore} or as a source. */
    public ScriptedStore copy() {
        bucket.expectCorruption();
        return new ScriptedStore(bucket.copy());
    }

    /** Likewise, without any object. */
    public ScriptedStore empty() {
        return new ScriptedStore(bucket.empty());
    }

    Bucket bucket() {
        return bucket;
    }

    /** Lets HEAD succeed and GET fail for an object, until it is written or deleted. */
    public void rot(String key) {
        bucket.addDefect(key, new Bucket.Defect.Unreadable());
    }

    public ObjectStore objects() {
        return bucket.objects();
    }

    /** Returns the keys with this prefix, in ascending order. */
    public List<String> keys(String prefix) {
        return List.copyOf(bucket.objects().contents(prefix).keySet());
    }

    public byte[] get(String key) {
        return Objects.requireNonNull(bucket.objects().contents(key).get(key), key)
                .clone();
    }

    public void put(String key, byte[] bytes) {
        bucket.putUnchecked(key, bytes);
    }

    /** Flips a bit of an object. */
    public void corrupt(String key, int position) {
        bucket.expectCorruption();
        bucket.objects().corrupt(key, position);
    }

    public void lose(String key) {
        bucket.expectCorruption();
        bucket.objects().lose(key);
    }
}
