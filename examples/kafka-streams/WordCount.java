import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Produced;

/** Counts words exactly once with Kafka Streams. Arguments: the Kafka listeners, and a name for the new topics. */
public final class WordCount {
    private static final List<String> LINES =
            List.of("the log keeps every record", "the table keeps the last record", "the last record wins");

    public static void main(String[] arguments) throws Exception {
        String bootstrap = arguments[0];
        String name = arguments[1];
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            admin.createTopics(List.of(
                            new NewTopic(name + "-lines", 2, (short) -1),
                            new NewTopic(name + "-counts", 2, (short) -1).configs(Map.of("cleanup.policy", "compact"))))
                    .all()
                    .get();
        }
        try (var producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", bootstrap), new StringSerializer(), new StringSerializer())) {
            for (String line : LINES) {
                producer.send(new ProducerRecord<>(name + "-lines", line)).get();
            }
        }

        Properties options = new Properties();
        options.put("bootstrap.servers", bootstrap);
        options.put("application.id", name);
        options.put("processing.guarantee", "exactly_once_v2");
        options.put("state.dir", Files.createTempDirectory("word-count").toString());
        try (KafkaStreams streams = new KafkaStreams(topology(name), options)) {
            streams.start();
            readCounts(bootstrap, name + "-counts").forEach((word, count) -> System.out.println(word + " " + count));
        }
    }

    /** Streams keeps the counts in a local store, which it can rebuild from a compacted changelog topic. */
    private static Topology topology(String name) {
        StreamsBuilder builder = new StreamsBuilder();
        builder.stream(name + "-lines", Consumed.with(Serdes.String(), Serdes.String()))
                .flatMapValues(WordCount::words)
                .groupBy((key, word) -> word, Grouped.with(Serdes.String(), Serdes.String()))
                .count()
                .toStream()
                .to(name + "-counts", Produced.with(Serdes.String(), Serdes.Long()));
        return builder.build();
    }

    private static List<String> words(String line) {
        return Arrays.asList(line.toLowerCase(Locale.ROOT).split("\\W+"));
    }

    /** Reads until the counts cover every word. */
    private static Map<String, Long> readCounts(String bootstrap, String topic) {
        List<String> words = new ArrayList<>();
        LINES.forEach(line -> words.addAll(words(line)));
        Map<String, Long> counts = new TreeMap<>();
        Map<String, Object> options = Map.of(
                "bootstrap.servers", bootstrap,
                "group.id", topic + "-reader",
                "auto.offset.reset", "earliest",
                "isolation.level", "read_committed");
        try (var consumer = new KafkaConsumer<>(options, new StringDeserializer(), new LongDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (counts.values().stream().mapToLong(Long::longValue).sum() < words.size()) {
                consumer.poll(Duration.ofMillis(200)).forEach(record -> counts.put(record.key(), record.value()));
            }
        }
        return counts;
    }
}
