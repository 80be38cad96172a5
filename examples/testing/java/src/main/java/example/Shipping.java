package example;

import java.io.IOException;
import java.util.Collection;
import java.util.List;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;

/** Ships orders, and commits every 100. Bug: it does not commit before a rebalance takes its partitions away. */
final class Shipping {
    private static final int ORDERS_PER_COMMIT = 100;

    public static void main(String[] arguments) throws IOException {
        Consumer<String, String> consumer = Clients.consumer("shipping");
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
            ConsumerRecords<String, String> orders = consumer.poll(Clients.POLL_TIMEOUT);
            Clients.process(orders);
            uncommitted += orders.count();
            if (uncommitted >= ORDERS_PER_COMMIT) {
                consumer.commitSync();
                uncommitted = 0;
            }
        }
    }
}
