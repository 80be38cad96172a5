import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Fills a Kafka broker with what MirrorMaker loses by default. The broker allows batches of 3 MB. */
public class MigrationSource {
    public static void main(String[] args) throws Exception {
        Map<String, Object> options = Map.of("bootstrap.servers", args[0], "transactional.id", "source",
                "compression.type", "gzip", "max.request.size", 10_000_000);
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", args[0]));
                var producer = new KafkaProducer<>(options, new ByteArraySerializer(), new ByteArraySerializer())) {
            admin.createTopics(List.of(topic("mirrored-large"), topic("mirrored-prepared"))).all().get();
            producer.initTransactions();
            // MirrorMaker cannot translate an offset before the first record that it copies.
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("mirrored-large", new byte[1])).get();
            producer.abortTransaction();

            byte[] incompressible = new byte[2_000_000];
            new Random(1).nextBytes(incompressible);
            producer.beginTransaction();
            for (byte[] value : List.of(incompressible, new byte[5_000_000], new byte[3])) {
                producer.send(new ProducerRecord<>("mirrored-large", value)).get();
            }
            producer.commitTransaction();

            var start = Map.of(new TopicPartition("mirrored-large", 0), new OffsetAndMetadata(0));
            for (String group : List.of("unread", "connect-archive")) {
                admin.alterConsumerGroupOffsets(group, start).all().get();
            }
        }
    }

    static NewTopic topic(String name) {
        return new NewTopic(name, 1, (short) 1).configs(Map.of("cleanup.policy", "delete"));
    }
}
