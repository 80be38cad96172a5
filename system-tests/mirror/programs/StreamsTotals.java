import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;

/**
 * Writes "ACCOUNT TOTAL" for each payment "ACCOUNT AMOUNT", exactly once, until its standard input ends. Arguments:
 * bootstrap servers, state directory.
 */
public final class StreamsTotals {
    public static void main(String[] arguments) {
        StreamsBuilder builder = new StreamsBuilder();
        builder.<String, String>stream("payments")
                .map((_, payment) -> KeyValue.pair(payment.split(" ")[0], Long.valueOf(payment.split(" ")[1])))
                .groupByKey(Grouped.with("accounts", Serdes.String(), Serdes.Long()))
                .reduce(Long::sum, Materialized.as("totals"))
                .toStream()
                .mapValues((account, total) -> account + " " + total)
                .to("streams-output");

        Properties options = new Properties();
        options.put("bootstrap.servers", arguments[0]);
        options.put("state.dir", arguments[1]);
        options.put("application.id", "streams");
        options.put("processing.guarantee", "exactly_once_v2");
        options.put("default.key.serde", Serdes.StringSerde.class);
        options.put("default.value.serde", Serdes.StringSerde.class);
        // A cache would merge the totals of one commit.
        options.put("statestore.cache.max.bytes", 0);
        options.put("repartition.purge.interval.ms", 2000);
        options.put("session.timeout.ms", 10_000);
        try (KafkaStreams streams = new KafkaStreams(builder.build(), options)) {
            streams.start();
            IO.readln();
            if (!streams.state().isRunningOrRebalancing()) {
                throw new IllegalStateException("The application is in the state " + streams.state());
            }
        }
    }
}
