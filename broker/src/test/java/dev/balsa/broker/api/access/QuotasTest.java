package dev.balsa.broker.api.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.broker.security.access.Quota;
import dev.balsa.broker.security.access.QuotaEntity;
import dev.balsa.broker.testing.TestContext;
import java.util.Comparator;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs in simulated time. */
class QuotasTest {
    private static final long RATE = 1_000_000;
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private record Task(long dueNanos, Runnable action) {}

    private final PriorityQueue<Task> tasks = new PriorityQueue<>(Comparator.comparingLong(Task::dueNanos));
    private MetadataImage image = withDefaultRate(RATE);
    private long nanos;
    private long sentBytes;
    private final Quotas quotas =
            new Quotas(() -> image, () -> nanos, (task, delay) -> tasks.add(new Task(nanos + delay, task)));
    private final Quotas.Meter meter = quotas.meter(new TestContext(), Quota.Direction.PRODUCE);

    @ParameterizedTest
    @CsvSource({"1,1000", "1,3000000", "50,100000"})
    void streamsShareTheRateWhateverTheirRequestSize(int streams, long requestBytes) {
        for (int i = 0; i < streams; i++) {
            send(requestBytes);
        }
        runFor(10 * SECOND);
        sentBytes = 0;
        runFor(120 * SECOND);
        assertEquals(120.0 * RATE, (double) sentBytes, 3.0 * RATE);
    }

    @Test
    void anIdlePrincipalSavesUpOneSecond() {
        meter.charge(1);
        runFor(3_600 * SECOND);
        meter.charge(3 * RATE);
        assertEquals(2 * SECOND, meter.delayNanos());
        assertEquals(0, quotas.meter(new TestContext(), Quota.Direction.FETCH).delayNanos());
    }

    @Test
    void removingTheQuotaEndsAWait() {
        meter.charge(1_000 * RATE);
        CompletableFuture<Boolean> paid = meter.awaitPaid(Long.MAX_VALUE);
        CompletableFuture<Boolean> expired = meter.awaitPaid(SECOND);
        runFor(2 * SECOND);
        assertFalse(paid.isDone());
        assertFalse(expired.resultNow());

        image = MetadataImage.EMPTY;
        runFor(SECOND);
        assertTrue(paid.resultNow());
    }

    @ParameterizedTest
    @CsvSource({"'',,true,false", ",'',false,true", "'','',false,false"})
    void clientsShareABucketIfTheyAgreeInThePartsOfTheEntity(
            String user, String clientId, boolean byUser, boolean byClientId) {
        limit(new QuotaEntity(user, clientId, null));
        meter("a", "c").charge(2 * RATE);

        assertEquals(SECOND, meter("a", "c").delayNanos());
        assertEquals(byUser, meter("a", "other").delayNanos() > 0);
        assertEquals(byClientId, meter("other", "c").delayNanos() > 0);
    }

    @Test
    void clientIdsBeyondTheLimitShareABucketUntilOthersHavePaid() {
        limit(new QuotaEntity(null, QuotaEntity.DEFAULT, null));
        for (int id = 0; id < Quotas.MAX_BUCKETS; id++) {
            meter("a", "c" + id).charge(2 * RATE);
        }
        meter("a", "excess").charge(10 * RATE);
        assertEquals(9 * SECOND, meter("a", "new").delayNanos());
        assertEquals(SECOND, meter("a", "c0").delayNanos());

        runFor(2 * SECOND);
        assertEquals(0, meter("a", "new").delayNanos());
    }

    @Test
    void aSweepGrantsNoSecondBurst() {
        for (int user = 0; user < Quotas.MAX_BUCKETS / 2; user++) {
            meter("u" + user, "").charge(2 * RATE);
        }
        runFor(SECOND);
        meter("u0", "").charge(RATE);
        assertEquals(SECOND, meter("u0", "").delayNanos());
    }

    private void limit(QuotaEntity entity) {
        var quota = new Quota(entity, Map.of(Quota.Direction.PRODUCE.key(), (double) RATE));
        image = new ImageBuilder(MetadataImage.EMPTY)
                .apply(MetadataRecords.securityChanged(quota, false))
                .image();
    }

    private Quotas.Meter meter(String user, String clientId) {
        return quotas.meter(
                TestContext.forwarded(Principal.user(user)).withClientId(clientId), Quota.Direction.PRODUCE);
    }

    private void send(long bytes) {
        meter.charge(bytes);
        sentBytes += bytes;
        var _ = meter.awaitPaid(Long.MAX_VALUE).thenRun(() -> tasks.add(new Task(nanos + 1_000, () -> send(bytes))));
    }

    private void runFor(long durationNanos) {
        long endNanos = nanos + durationNanos;
        while (!tasks.isEmpty() && tasks.element().dueNanos() <= endNanos) {
            Task task = tasks.remove();
            nanos = task.dueNanos();
            task.action().run();
        }
        nanos = endNanos;
    }

    private static MetadataImage withDefaultRate(long rate) {
        return new ImageBuilder(MetadataImage.EMPTY)
                .apply(MetadataRecords.securityChanged(new Quota(Principal.WILDCARD, rate, rate), false))
                .image();
    }
}
