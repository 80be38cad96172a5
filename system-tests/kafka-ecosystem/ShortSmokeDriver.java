import java.io.IOException;
import java.time.Duration;
import org.apache.kafka.streams.tests.SmokeTestDriver;

/**
 * Like {@code StreamsSmokeTest FILE run}, with 1,500 records in 30 s instead of 20,000 in 90 s. Verifies once its input
 * ends.
 */
public final class ShortSmokeDriver {
    private static final int KEYS = 10;
    private static final int RECORDS_PER_KEY = 150;

    public static void main(String[] arguments) throws IOException {
        var sent = SmokeTestDriver.generate(arguments[0], KEYS, RECORDS_PER_KEY, Duration.ofSeconds(30));
        System.in.readAllBytes();
        SmokeTestDriver.verify(arguments[0], sent, RECORDS_PER_KEY, true);
    }
}
