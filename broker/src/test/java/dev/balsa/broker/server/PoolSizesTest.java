package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.api.memory.FairExecutor;
import dev.balsa.broker.limit.HeapBudget;
import dev.balsa.broker.limit.Holder;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PoolSizesTest {
    private final ResourceStack opened = new ResourceStack();

    @AfterEach
    void stop() {
        opened.close();
    }

    private static PoolSizes sizes(int cores, long heapMib) {
        return PoolSizes.of(cores, new HeapBudget(heapMib << 20));
    }

    @Test
    void poolsAreSmallOnTwoCoresWhateverTheHeap() {
        assertEquals(new PoolSizes(2, 1, 1, 2), sizes(1, 64));
        assertEquals(new PoolSizes(2, 1, 1, 2), sizes(2, 8_192));
        BrokerThreads threads = BrokerThreads.start(new SystemPlatform(), sizes(2, 8_192), opened);
        assertSame(threads.responses(), threads.callbacks());
    }

    @Test
    void poolsGrowWithTheCoresAsFarAsTheHeapAllows() {
        assertEquals(new PoolSizes(8, 1, 4, 2), sizes(16, 256));
        assertEquals(new PoolSizes(8, 1, 4, 2), sizes(16, 1_024));
        assertEquals(new PoolSizes(8, 4, 8, 8), sizes(16, 4_096));
        assertEquals(new PoolSizes(4, 4, 4, 4), sizes(8, 8_192));
        assertEquals(new PoolSizes(8, 8, 8, 8), sizes(128, 65_536));
    }

    @Test
    void oneHolderCanUseEveryThread() throws Exception {
        BrokerThreads threads = BrokerThreads.start(new SystemPlatform(), sizes(16, 8_192), opened);
        var fair = new FairExecutor(threads.responses());
        var together = new Phaser(8);
        try {
            for (int connection = 0; connection < 8; connection++) {
                fair.forSequence(connection, () -> Holder.BROKER).execute(together::arriveAndAwaitAdvance);
            }
            assertEquals(1, together.awaitAdvanceInterruptibly(0, 1, TimeUnit.MINUTES));
        } finally {
            together.forceTermination();
        }
    }

    @Test
    void callbacksStayInOrderBesideSeveralResponseThreads() throws Exception {
        BrokerThreads threads = BrokerThreads.start(new SystemPlatform(), sizes(16, 8_192), opened);
        List<Integer> expected = IntStream.range(0, 2_000).boxed().toList();
        List<Integer> ran = new CopyOnWriteArrayList<>();
        var done = new CountDownLatch(expected.size());
        for (int number : expected) {
            threads.runUnlessStopped(() -> {
                ran.add(number);
                done.countDown();
            });
        }
        assertTrue(done.await(1, TimeUnit.MINUTES));
        assertEquals(expected, ran);
    }
}
