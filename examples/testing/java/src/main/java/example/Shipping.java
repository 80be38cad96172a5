package example;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;

/** Ships orders, and commits every 100. Bug: it does not commit before a rebalance takes its partitions away. */
final class Shipping extends Worker {
    private static final int ORDERS_PER_COMMIT = 100;

    private final List<String> shipped = new ArrayList<>();

    Shipping(String bootstrap) {
        super(bootstrap, "shipping");
    }

    @Override
    void consume(Consumer<String, String> consumer) {
        consumer.subscribe(List.of("orders"), new ConsumerRebalanceListener() {
            @Override
            public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
                if (Clients.FIXED) {
                    consumer.commitSync();
                }
            }

            @Override
            public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}

            /** The default calls onPartitionsRevoked, but lost partitions already have another owner. */
            @Override
            public void onPartitionsLost(Collection<TopicPartition> partitions) {}
        });
        int uncommitted = 0;
        while (true) {
            ConsumerRecords<String, String> orders = consumer.poll(POLL_TIMEOUT);
            orders.forEach(order -> ship(order.value()));
            uncommitted += orders.count();
            if (uncommitted >= ORDERS_PER_COMMIT) {
                consumer.commitSync();
                uncommitted = 0;
            }
        }
    }

    private synchronized void ship(String order) {
        shipped.add(order);
        notifyAll();
    }

    /** Waits for an order, and returns all that were shipped so far. */
    synchronized List<String> awaitShipped(String order) throws InterruptedException, TimeoutException {
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        while (!shipped.contains(order)) {
            long left = deadline - System.nanoTime();
            if (left <= 0) {
                throw new TimeoutException(order + " is not among " + shipped);
            }
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
        return List.copyOf(shipped);
    }
}
