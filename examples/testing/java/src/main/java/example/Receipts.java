package example;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** Writes a receipt for each order. Bug: without a transaction, a crash before the commit repeats the receipts. */
final class Receipts {
    public static void main(String[] arguments) {
        Producer<String, String> producer = Clients.producer(
                Clients.bootstrap(), "receipts", Clients.FIXED ? Map.of("transactional.id", "receipts") : Map.of());
        if (Clients.FIXED) {
            producer.initTransactions();
        }
        Consumer<String, String> consumer = Clients.consumer("receipts");
        consumer.subscribe(List.of("orders"));
        while (true) {
            ConsumerRecords<String, String> orders = consumer.poll(Clients.POLL_TIMEOUT);
            if (orders.isEmpty()) {
                continue;
            }
            if (Clients.FIXED) {
                producer.beginTransaction();
                write(producer, orders);
                producer.sendOffsetsToTransaction(nextOffsets(orders), consumer.groupMetadata());
                producer.commitTransaction();
            } else {
                write(producer, orders);
                consumer.commitSync();
            }
        }
    }

    private static void write(Producer<String, String> producer, ConsumerRecords<String, String> orders) {
        orders.forEach(order -> producer.send(new ProducerRecord<>("receipts", "receipt for " + order.value())));
        producer.flush();
    }

    private static Map<TopicPartition, OffsetAndMetadata> nextOffsets(ConsumerRecords<String, String> orders) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        orders.forEach(order -> offsets.put(
                new TopicPartition(order.topic(), order.partition()), new OffsetAndMetadata(order.offset() + 1)));
        return offsets;
    }
}
