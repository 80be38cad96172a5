import java.time.Duration;
import org.apache.kafka.streams.tests.SmokeTestDriver;

/** Like {@code StreamsSmokeTest FILE run}, with 500 records in 15 s instead of 20,000 in 90 s. */
public final class ShortSmokeDriver {
    private static final int KEYS = 10;
    private static final int RECORDS_PER_KEY = 50;

    public static void main(String[] arguments) {
        var sent = SmokeTestDriver.generate(arguments[0], KEYS, RECORDS_PER_KEY, Duration.ofSeconds(15));
        SmokeTestDriver.verify(arguments[0], sent, RECORDS_PER_KEY, true);
    }
}
