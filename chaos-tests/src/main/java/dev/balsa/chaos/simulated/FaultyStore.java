package dev.balsa.chaos.simulated;

import dev.balsa.broker.objectstore.SuspendedCall;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.plan.Fault;
import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.plan.Parameter;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.simulation.engine.InvariantViolation;
import dev.balsa.simulation.engine.Randomness;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** One machine's access to a {@link Bucket}. A call takes no time unless it hangs, so latency delays the tasks. */
final class FaultyStore implements ObjectStore {
    private static final long MAX_LATE_MS = 6_000;

    /** A call that blocks until {@code end} completes. */
    record Hang(SuspendedCall call, CompletableFuture<Boolean> end) {}

    private final SimulatedWorld world;
    private Bucket bucket;
    private final int host;
    private final int latencyMs;
    private final Randomness random;
    private final List<Fault> faults = new ArrayList<>();
    private Predicate<String> isForeign = _ -> false;
    private Predicate<String> isHidden = _ -> false;
    private final Deque<Hang> hangs = new ArrayDeque<>();

    FaultyStore(SimulatedWorld world, Bucket bucket, int host) {
        this.world = world;
        this.bucket = bucket;
        this.host = host;
        // With a slow store, more faults strike in the middle of a job.
        this.latencyMs = world.random("store-latency").pick(List.of(10, 10, 100));
        this.random = world.random("store-" + host);
    }

    Bucket bucket() {
        return bucket;
    }

    /** Sends the following calls to another bucket. */
    void use(Bucket other) {
        bucket = other;
    }

    /** Returns a view of the bucket with this URL, without the machine's faults. A change there fails the run. */
    FaultyStore source(String url) throws ObjectStoreException {
        Bucket other = bucket.at(url)
                .orElseThrow(() -> new ObjectStoreException(
                        ObjectStoreException.Kind.MISCONFIGURED, "there is no object store " + url));
        FaultyStore source = new FaultyStore(world, other, host);
        source.forbidChanges(_ -> true);
        return source;
    }

    void inject(Fault fault) {
        faults.add(fault);
    }

    void heal(Fault fault) {
        faults.remove(fault);
        while (!hangs.isEmpty() && fault.kind() == FaultKind.STORE_HANG) {
            hangs.remove().end().complete(true);
        }
    }

    /** Runs a task of a pool, and returns the call in which it hangs. */
    Optional<Hang> run(Runnable task) {
        int before = hangs.size();
        task.run();
        return hangs.size() > before ? Optional.of(hangs.getLast()) : Optional.empty();
    }

    private boolean hangs() {
        return level(FaultKind.STORE_HANG, Parameter.PERCENT) > 0 && strikes(FaultKind.STORE_HANG);
    }

    private SuspendedCall hang() {
        world.trace().record(host, "store", 0, "hangs");
        bucket.coverage().count(Coverage.Event.HUNG_CALLS);
        Hang hang = new Hang(new SuspendedCall(), new CompletableFuture<>());
        hangs.add(hang);
        if (random.chance(0.5)) {
            world.queue()
                    .in(
                            random.between(0, SimulatedRun.us(MAX_LATE_MS)),
                            () -> hang.end().complete(true));
        }
        return hang.call();
    }

    /** Fails the run if the machine writes or deletes such a key. */
    void forbidChanges(Predicate<String> keys) {
        isForeign = key -> {
            bucket.coverage().count(Invariant.FOREIGN_OBJECT);
            return keys.test(key);
        };
    }

    /** Makes these objects look deleted to the machine's reads. */
    void hide(Predicate<String> keys) {
        isHidden = keys;
    }

    /** @param isScrub whether the task is one of the many of a scrub, which would otherwise outlast a run */
    long nextDelayUs(boolean isScrub) {
        return random.between(
                100,
                SimulatedRun.us(
                        (isScrub ? latencyMs / 10 : latencyMs) + level(FaultKind.STORE_DELAY, Parameter.DELAY_MS)));
    }

    private int level(FaultKind kind, Parameter parameter) {
        return faults.stream()
                .filter(fault -> fault.kind() == kind)
                .mapToInt(fault -> fault.get(parameter))
                .sum();
    }

    private boolean strikes(FaultKind kind) {
        boolean strikes = random.chance(level(kind, Parameter.PERCENT) / 100.0);
        bucket.coverage().count(Coverage.Event.STORE_FAULTS, strikes ? 1 : 0);
        return strikes;
    }

    @Override
    public void put(String key, long sizeBytes, Content content) throws IOException {
        try (InputStream in = content.open()) {
            write(key, in.readNBytes(Math.toIntExact(sizeBytes)));
        }
    }

    @Override
    public void copy(String fromKey, String toKey) throws IOException {
        write(toKey, bucket.get(fromKey, 0, Integer.MAX_VALUE));
    }

    /** Leaves existing objects to {@link ObjectFaults}, since nothing would put these back. */
    private void write(String key, byte[] bytes) throws IOException {
        if (bucket.objects().head(key).isEmpty() && strikes(FaultKind.STORE_CORRUPTION)) {
            call("corrupt put", key);
            bucket.putUnchecked(key, corrupt(bytes));
        } else {
            change("put", key, target -> target.put(key, bytes));
        }
    }

    @Override
    public byte[] get(String key, long position, int length) throws IOException {
        call("get", key);
        if (isHidden.test(key)) {
            throw ObjectStoreException.notFound(key);
        }
        bucket.coverage().count(Coverage.Event.CORRUPT_OBJECTS_READ, bucket.hasDefect(key) ? 1 : 0);
        byte[] bytes = bucket.get(key, position, length);
        return strikes(FaultKind.STORE_CORRUPTION) ? corrupt(bytes) : bytes;
    }

    @Override
    public OptionalLong head(String key) throws IOException {
        call("head", key);
        return bucket.head(key);
    }

    @Override
    public Page list(String prefix, String token) throws IOException {
        call("list", prefix);
        Page page = bucket.list(prefix, token);
        if (page.objects().isEmpty() || !strikes(FaultKind.STORE_SHORT_LISTINGS)) {
            return page;
        }
        return new Page(
                page.objects().stream()
                        .sorted(Comparator.comparing(Listed::key))
                        .limit(random.nextInt(page.objects().size()))
                        .toList(),
                "");
    }

    @Override
    public boolean isVersioned() {
        return bucket.locks().isPresent();
    }

    @Override
    public Duration defaultRetention() {
        return bucket.locks().map(ObjectLocks::retention).orElse(Duration.ZERO);
    }

    @Override
    public Optional<Lock> lock(String key) throws IOException {
        if (bucket.locks().isEmpty()) {
            return Optional.empty();
        }
        call("lock", key);
        if (!bucket.shows(key)) {
            throw ObjectStoreException.notFound(key);
        }
        return bucket.locks().get().of(key);
    }

    @Override
    public void setLock(String key, Lock lock) throws IOException {
        change("extend", key, target -> target.locks().orElseThrow().extend(key, lock));
    }

    @Override
    public long spareBytes() {
        return bucket.spareBytes();
    }

    @Override
    public void delete(String key) throws IOException {
        if (strikes(FaultKind.STORE_DENIED_DELETES)) {
            send("rejected delete", key);
            throw rejected();
        }
        change("delete", key, target -> target.delete(key));
    }

    private byte[] corrupt(byte[] bytes) {
        if (bytes.length == 0) {
            return bytes;
        }
        int position = random.nextInt(bytes.length);
        byte[] corrupted = bytes.clone();
        corrupted[position] ^= (byte) (1 << random.nextInt(Byte.SIZE));
        world.trace().record(host, "store", position, "corrupts byte " + position);
        return random.chance(0.3) ? Arrays.copyOf(bytes, position) : corrupted;
    }

    private void change(String operation, String key, Consumer<Bucket> change) throws ObjectStoreException {
        Bucket target = bucket;
        Runnable effect = () -> change.accept(target);
        send(operation, key);
        if (isForeign.test(key)) {
            failRun(Invariant.FOREIGN_OBJECT.violation("A restored cluster tried to " + operation + " " + key));
        }
        boolean isHung = hangs();
        if (isHung && random.chance(0.3)) {
            throw hang();
        }
        boolean fails = isHung || strikes(FaultKind.STORE_ERRORS);
        if (fails && random.chance(0.6)) {
            world.queue().in(random.between(0, SimulatedRun.us(MAX_LATE_MS)), () -> {
                world.trace().record(host, "store", key.hashCode(), "late " + operation + " " + key);
                effect.run();
            });
        } else {
            try {
                effect.run();
            } catch (InvariantViolation violation) {
                failRun(violation);
            }
        }
        if (isHung) {
            throw hang();
        } else if (fails) {
            throw unavailable();
        }
    }

    /** Throws outside the broker's task, which would take it for a fault of the store. */
    private void failRun(InvariantViolation violation) {
        world.queue().in(0, () -> {
            throw violation;
        });
    }

    private void call(String operation, String key) throws ObjectStoreException {
        send(operation, key);
        if (hangs()) {
            throw hang();
        }
    }

    private void send(String operation, String key) throws ObjectStoreException {
        world.trace().record(host, "store", key.hashCode(), operation + " " + key);
        if (faults.contains(Fault.of(FaultKind.STORE_OUTAGE))) {
            bucket.coverage().count(Coverage.Event.STORE_FAULTS);
            throw unavailable();
        } else if (bucket.rejects(operation, key)) {
            throw rejected();
        } else if (bucket.fails(operation, key) || strikes(FaultKind.STORE_ERRORS)) {
            throw unavailable();
        }
    }

    private static ObjectStoreException rejected() {
        return new ObjectStoreException(ObjectStoreException.Kind.MISCONFIGURED, "the simulated store denies access");
    }

    private ObjectStoreException unavailable() {
        world.trace().record(host, "store", 0, "fails");
        return new ObjectStoreException(ObjectStoreException.Kind.UNAVAILABLE, "the simulated store failed");
    }
}
