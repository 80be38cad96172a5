import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.Producer;
import dev.balsa.client.producer.ProducerConfig;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.producer.RecordMetadata;
import dev.balsa.client.serialization.StringSerializer;
import java.nio.charset.StandardCharsets;
import java.util.Properties;

/** Waits until each record is durable on a majority before sending the next: safe but slow. */
public final class SynchronousProducer {
    public static void main(String[] args) throws Exception {
        Properties options = new Properties();
        options.put(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, args[0]);
        options.put(ProducerConfig.KEY_SERIALIZER_CLASS_CONFIG, StringSerializer.class.getName());
        options.put(ProducerConfig.VALUE_SERIALIZER_CLASS_CONFIG, StringSerializer.class.getName());
        try (Producer<String, String> producer = new BalsaProducer<>(options)) {
            RecordMetadata last = null;
            for (int i = 0; i < 100; i++) {
                var record = new ProducerRecord<>(args[1], "key-" + i % 10, "synchronous " + i);
                record.headers().add("source", "example".getBytes(StandardCharsets.UTF_8));
                // An exception means that this record failed or that its outcome is unknown.
                last = producer.send(record).get();
            }
            System.out.println("wrote 100 records, the last one at offset " + last.offset() + " of partition " + last.partition());
        }
    }
}
