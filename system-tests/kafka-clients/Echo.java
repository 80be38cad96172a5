import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The Java client of suite.py, which describes its arguments and streams. Further arguments are consumer options. */
public final class Echo {
    public static void main(String[] args) throws Exception {
        Map<String, Object> options = new HashMap<>(
                Map.of("bootstrap.servers", args[0], "group.id", args[2], "auto.offset.reset", "earliest"));
        for (int i = 3; i < args.length; i += 2) {
            options.put(args[i], args[i + 1]);
        }
        Thread producer = new Thread(() -> produce(args[0], args[1], args[2]));
        producer.start();
        PrintStream out = new PrintStream(System.out, true, UTF_8);
        try (var consumer = new KafkaConsumer<>(options, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(args[1]));
            while (producer.isAlive()) {
                for (var record : consumer.poll(Duration.ofMillis(200))) {
                    List<String> headers = new ArrayList<>();
                    record.headers().forEach(header -> headers.add(header.key() + "=" + new String(header.value(), UTF_8)));
                    out.println(record.partition() + "\t" + record.offset() + "\t" + record.timestamp() + "\t" + record.key()
                            + "\t" + record.value() + "\t" + String.join(",", headers));
                }
            }
        }
    }

    private static void produce(String bootstrap, String topic, String name) {
        Map<String, Object> options = Map.of("bootstrap.servers", bootstrap);
        try (var producer = new KafkaProducer<>(options, new StringSerializer(), new StringSerializer())) {
            new BufferedReader(new InputStreamReader(System.in, UTF_8)).lines().forEach(line -> {
                String[] fields = line.split("\t");
                var record = new ProducerRecord<>(topic, fields[0], fields[1]);
                record.headers().add("source", name.getBytes(UTF_8));
                producer.send(record);
            });
        }
    }
}
