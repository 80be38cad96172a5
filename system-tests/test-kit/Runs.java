import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Repeats a test class in one JVM. Prints the method, milliseconds and outcome of each test on one line. */
public final class Runs implements TestExecutionListener {
    private static final Pattern FINDING = Pattern.compile("(?m)^\\W*([a-z_]+): .*\\n +client: (\\S+)$");
    private static final Pattern REMEDY = Pattern.compile("(?m)^ +fix: ");
    private static final Pattern TIMELINE = Pattern.compile("(?m)^Timeline: (file:.*)$");

    private final Map<String, Long> startNanos = new TreeMap<>();

    /** Takes the name of the class and the number of runs. */
    public static void main(String[] args) {
        var request = LauncherDiscoveryRequestBuilder.request().selectors(selectClass(args[0])).build();
        for (int run = 0; run < Integer.parseInt(args[1]); run++) {
            LauncherFactory.create().execute(request, new Runs());
        }
    }

    @Override
    public synchronized void executionStarted(TestIdentifier test) {
        startNanos.put(test.getUniqueId(), System.nanoTime());
    }

    @Override
    public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
        result.getThrowable().ifPresent(Throwable::printStackTrace);
        if (test.isTest() && test.getSource().orElseThrow() instanceof MethodSource method) {
            long millis = (System.nanoTime() - startNanos.get(test.getUniqueId())) / 1_000_000;
            String outcome = result.getThrowable().map(Runs::describe).orElse("passed");
            System.out.println(method.getMethodName() + " " + millis + " " + outcome);
        }
    }

    /** Returns {@code kind/client} for a failed check that has exactly one finding and a timeline. */
    private static String describe(Throwable failure) {
        String message = String.valueOf(failure.getMessage());
        List<String> findings = FINDING.matcher(message)
                .results()
                .map(finding -> finding.group(1) + "/" + finding.group(2))
                .toList();
        Matcher timeline = TIMELINE.matcher(message);
        boolean isVerdict = failure instanceof AssertionError
                && failure.getSuppressed().length == 0
                && findings.size() == 1
                && REMEDY.matcher(message).results().count() == 1
                && timeline.find()
                && Files.exists(Path.of(URI.create(timeline.group(1))));
        return isVerdict ? findings.get(0) : "unexpected: " + String.join(" ", failure.toString().lines().toList());
    }
}
