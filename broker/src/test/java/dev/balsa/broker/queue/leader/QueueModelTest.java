package dev.balsa.broker.queue.leader;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.queue.leader.QueueFixture.Receipt;
import dev.balsa.broker.queue.leader.QueueResult.Attempt;
import dev.balsa.broker.queue.state.QueuePayload;
import dev.balsa.broker.queue.state.QueueState;
import dev.balsa.broker.queue.state.QueueStates;
import dev.balsa.broker.queue.state.RecordOutcome;
import dev.balsa.broker.queue.state.RecordStatus;
import dev.balsa.common.record.CompressionType;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares a leader with a per-record model under random calls, option changes and failovers. */
class QueueModelTest {
    private static final int LIMIT = QueueFixture.ORDERED.deliveryLimit();

    @Test
    void leaderAgreesWithTheModel() {
        for (int seed = 0; seed < Integer.getInteger("queue.seeds", 40); seed++) {
            try {
                new Run(seed).run();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed, e);
            }
        }
    }

    private static final class Item {
        char key;
        RecordStatus status = RecordStatus.AVAILABLE;
        int count;
        long acquisitionId;
        long timerMs;
        long leftMs;
        boolean isProvisional;
        boolean hasExpired;
        boolean followsExpiry;

        int nextCount() {
            return hasExpired && isProvisional && count >= LIMIT ? count : count + 1;
        }

        void enter(RecordStatus next, long ms) {
            status = next;
            timerMs = ms;
            leftMs = ms;
        }

        void retry(long delayMs) {
            if (count >= LIMIT && !(hasExpired && isProvisional)) {
                enter(RecordStatus.DEAD_LETTERING, 0);
                acquisitionId = 0;
            } else {
                enter(delayMs == 0 ? RecordStatus.AVAILABLE : RecordStatus.DELAYED, delayMs);
            }
        }
    }

    private static final class Run {
        private final Random random;
        private final QueueFixture queue = new QueueFixture(QueueFixture.ORDERED);
        private final NavigableMap<Long, Item> items = new TreeMap<>();
        private final List<Receipt> receipts = new ArrayList<>();
        private boolean isOrdered = true;
        private long endOffset;
        private long accepted;
        private long redelivered;

        Run(int seed) {
            random = new Random(seed);
        }

        void run() {
            for (int step = 0; step < 400; step++) {
                switch (random.nextInt(20)) {
                    case 0, 1 -> produce();
                    case 2, 3, 4, 5 -> receive();
                    case 6, 7 -> advance(random.nextInt(random.nextBoolean() ? 200 : 2_000));
                    case 8 -> failOver();
                    case 9 -> {
                        isOrdered = random.nextInt(3) > 0;
                        queue.configure(isOrdered ? QueueFixture.ORDERED : QueueFixture.UNORDERED);
                    }
                    case 10 -> queue.replica.group.storeTo(queue.lastIndex());
                    case 11, 12 -> endDeadLetter();
                    default -> acknowledge();
                }
                QueueStats stats = queue.stats();
                assertEquals(
                        List.of(
                                (long) items.size(),
                                count(RecordStatus.ACQUIRED),
                                count(RecordStatus.DELAYED),
                                count(RecordStatus.DEAD_LETTERING),
                                accepted,
                                redelivered),
                        List.of(
                                stats.backlog(),
                                stats.locked(),
                                stats.delayed(),
                                stats.deadLettering(),
                                stats.accepted(),
                                stats.redelivered()));
            }
            checkSavedRows();
        }

        private long count(RecordStatus status) {
            return items.values().stream().filter(item -> item.status == status).count();
        }

        private void produce() {
            StringBuilder keys = new StringBuilder();
            for (int left = 1 + random.nextInt(6); left > 0; left--) {
                Item item = new Item();
                item.key = "abcde-".charAt(random.nextInt(6));
                items.put(endOffset++, item);
                keys.append(item.key);
            }
            queue.produce(keys.toString(), random.nextBoolean() ? CompressionType.GZIP : CompressionType.NONE);
        }

        private boolean isDeliverable(long offset, Item item) {
            return item.status == RecordStatus.AVAILABLE
                    && (!isOrdered
                            || item.key == '-'
                            || items.entrySet().stream()
                                    .noneMatch(other -> other.getValue().key == item.key
                                            && (other.getKey() < offset
                                                    || other.getValue().status == RecordStatus.ACQUIRED)));
        }

        private void receive() {
            int maxRecords = 1 + random.nextInt(5);
            List<Long> expected = items.entrySet().stream()
                    .filter(entry -> isDeliverable(entry.getKey(), entry.getValue()))
                    .map(Map.Entry::getKey)
                    .limit(maxRecords)
                    .toList();
            boolean isConcurrent = random.nextBoolean();
            QueueResult result =
                    queue.receive(new QueueRequest.Caller("", "", isConcurrent, false, _ -> {}), maxRecords);
            List<Receipt> received = QueueFixture.receipts(result);
            // A response may end where a read becomes necessary.
            assertEquals(
                    expected.stream().limit(Math.max(1, received.size())).toList(), QueueFixture.offsets(received));
            for (Receipt receipt : received) {
                Item item = Objects.requireNonNull(items.get(receipt.offset()));
                assertEquals(item.nextCount(), receipt.count());
                if (receipt.count() >= LIMIT) {
                    assertEquals(1, received.size());
                    assertEquals(item.hasExpired ? Attempt.LAST_AFTER_EXPIRY : Attempt.LAST, result.attempt());
                }
                redelivered += receipt.count() > Math.max(1, item.count) ? 1 : 0;
                item.count = receipt.count();
                item.isProvisional = isConcurrent;
                item.followsExpiry = item.hasExpired;
                item.hasExpired = false;
                item.acquisitionId = receipt.id();
                item.enter(RecordStatus.ACQUIRED, QueueFixture.LOCK_MS);
            }
            receipts.addAll(received);
        }

        private void acknowledge() {
            if (receipts.isEmpty()) {
                return;
            }
            Receipt receipt = receipts.remove(random.nextInt(receipts.size()));
            QueueAck.Type type = QueueAck.Type.values()[random.nextInt(QueueAck.Type.values().length)];
            Item item = items.getOrDefault(receipt.offset(), new Item());
            boolean holds = item.acquisitionId == receipt.id()
                    && item.count == receipt.count()
                    && (!type.keepsLock() || item.status == RecordStatus.ACQUIRED);
            assertEquals(holds, queue.ack(receipt, type).equals("ok"));
            if (holds) {
                switch (type) {
                    case ACCEPT -> {
                        items.remove(receipt.offset());
                        accepted++;
                    }
                    case RELEASE -> {
                        item.hasExpired = false;
                        item.retry(Math.min(300, 100L << (item.count - 1)));
                    }
                    case RETURN -> {
                        redelivered -= item.count-- > 1 ? 1 : 0;
                        item.hasExpired = item.followsExpiry;
                        item.enter(RecordStatus.AVAILABLE, 0);
                    }
                    case REJECT -> item.enter(RecordStatus.DEAD_LETTERING, 0);
                    case RENEW, START -> {
                        item.isProvisional &= type == QueueAck.Type.RENEW;
                        item.leftMs = item.timerMs;
                        receipts.add(receipt);
                    }
                }
            }
        }

        private void advance(long ms) {
            queue.advanceMs(ms);
            for (Item item : items.values()) {
                item.leftMs -= ms;
                if (item.timerMs > 0 && item.leftMs <= 0) {
                    item.hasExpired = item.status == RecordStatus.ACQUIRED;
                    item.retry(0);
                }
            }
        }

        private void failOver() {
            var _ = queue.start(
                    "",
                    3,
                    receipts.stream()
                            .map(receipt -> receipt.ack(QueueAck.Type.ACCEPT, 0))
                            .toArray(QueueAck[]::new));
            queue.replica.group.run();
            queue.attempts.clear();
            queue.failOver();
            for (Item item : items.values()) {
                item.leftMs = item.timerMs;
                item.isProvisional |= item.status == RecordStatus.ACQUIRED;
            }
        }

        private void endDeadLetter() {
            if (queue.attempts.isEmpty()) {
                return;
            }
            QueueFixture.Attempt attempt = queue.attempts.remove(random.nextInt(queue.attempts.size()));
            if (random.nextInt(4) == 0) {
                attempt.done().completeExceptionally(new IOException("injected"));
            } else {
                assertEquals(
                        RecordStatus.DEAD_LETTERING,
                        Objects.requireNonNull(items.remove(attempt.deadLetter().offset())).status);
                attempt.done().complete(null);
            }
            queue.settle();
        }

        /** A replica that restarts after every entry ends in the same state as one that never does. */
        private void checkSavedRows() {
            QueueStates steady = new QueueStates();
            QueueStates restarted = new QueueStates();
            for (Entry entry : queue.replica.group.entries()) {
                if (entry.kind() == QueuePayload.KIND) {
                    steady.apply(EntryFrame.sharedPayload(entry));
                    restarted.apply(EntryFrame.sharedPayload(entry));
                    restarted = QueueStates.of(restarted.takeChanges());
                }
            }
            assertEquals(contents(steady), contents(restarted));
        }

        private List<Object> contents(QueueStates states) {
            QueueState state = Objects.requireNonNull(states.find(QueueFixture.ID));
            return List.of(
                    LongStream.range(0, endOffset)
                            .mapToObj(offset -> state.between(offset, offset + 1))
                            .toList(),
                    Stream.of(RecordOutcome.values()).map(state::total).toList(),
                    state.nextOffset(),
                    state.lastAcquisitionId(),
                    state.redelivered(),
                    state.rememberedCount());
        }
    }
}
