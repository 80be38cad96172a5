package dev.balsa.system.harness;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.chaos.junit.BalsaCluster;
import dev.balsa.chaos.junit.TestCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An example application that uses only Kafka's client, tested as the documentation shows. */
@Tag("long")
@BalsaCluster(brokers = 3)
class KafkaOrdersTest {
    @Test
    void noOrderIsLostWhenTheLeaderIsKilled(TestCluster cluster) throws Exception {
        try (OrderBook book = new OrderBook(cluster.kafkaBootstrap())) {
            book.place(100);
            cluster.kill(cluster.leader("orders", 0));
            book.place(100);
            assertEquals(IntStream.range(0, 200).mapToObj(i -> "order " + i).toList(), book.readAll());
        }
    }

    private static final class OrderBook implements AutoCloseable {
        private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

        private final Map<String, Object> options;
        private final KafkaProducer<String, String> producer;
        private int placed;

        OrderBook(String bootstrap) throws Exception {
            options = Map.of("bootstrap.servers", bootstrap);
            try (Admin admin = Admin.create(options)) {
                admin.createTopics(List.of(new NewTopic(ORDERS.topic(), 1, (short) 3)))
                        .all()
                        .get();
            }
            producer = new KafkaProducer<>(options, new StringSerializer(), new StringSerializer());
        }

        void place(int count) throws Exception {
            for (int i = 0; i < count; i++) {
                producer.send(new ProducerRecord<>(ORDERS.topic(), "order " + placed++))
                        .get();
            }
        }

        List<String> readAll() {
            List<String> orders = new ArrayList<>();
            try (var consumer = new KafkaConsumer<>(options, new StringDeserializer(), new StringDeserializer())) {
                consumer.assign(List.of(ORDERS));
                consumer.seekToBeginning(List.of(ORDERS));
                long end = consumer.endOffsets(List.of(ORDERS)).get(ORDERS);
                while (consumer.position(ORDERS) < end) {
                    consumer.poll(Duration.ofMillis(200)).forEach(order -> orders.add(order.value()));
                }
            }
            return orders;
        }

        @Override
        public void close() {
            producer.close();
        }
    }
}
