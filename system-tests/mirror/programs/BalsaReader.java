import com.google.gson.Gson;
import dev.balsa.client.TimestampType;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.serialization.ByteArrayDeserializer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/** Balsa's Java consumer for readers.py, which describes its arguments and output. */
public final class BalsaReader {
    public static void main(String[] arguments) {
        var options = Map.of("bootstrap.servers", arguments[0], "auto.offset.reset", "earliest");
        var gson = new Gson();
        try (var consumer = new BalsaConsumer<>(options, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            for (Range range : gson.fromJson(arguments[1], Range[].class)) {
                var partition = new TopicPartition(range.topic, range.partition);
                consumer.assign(List.of(partition));
                if (consumer.position(partition) != range.start || consumer.endOffsets(List.of(partition)).get(partition) != range.end) {
                    throw new AssertionError("The bounds are not those of " + range);
                }
                while (consumer.position(partition) != range.end) {
                    for (var one : consumer.poll(Duration.ofMillis(100))) {
                        List<Object> headers = new ArrayList<>();
                        one.headers().forEach(header -> headers.add(Arrays.asList(header.key(), text(header.value()))));
                        IO.println(gson.toJson(Arrays.asList(one.topic(), one.partition(), one.offset(), one.timestamp(), text(one.key()), text(one.value()), headers, one.timestampType() == TimestampType.LOG_APPEND_TIME)));
                    }
                }
            }
        }
    }

    private record Range(String topic, int partition, long start, long end) {}

    private static String text(byte[] bytes) {
        return bytes == null ? null : new String(bytes, StandardCharsets.ISO_8859_1);
    }
}
