package dev.balsa.system.wire;

import com.google.gson.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.common.utils.Utils;

/** Sends the requests of one sequence to both brokers. Its choices depend only on the seed and on the responses. */
final class Pair {
    /** The brokers' states may differ from here on, so the rest of the sequence would prove nothing. */
    private static final class Diverged extends RuntimeException {}

    private static final Pattern READS = Pattern.compile(".*(Describe|List|Fetch|Find).*|Metadata|Heartbeat");

    private final Side kafka;
    private final Side balsa;
    private final String prefix;
    private final RandomGenerator random;
    private final Findings findings;
    private final List<String> transcript = new ArrayList<>();

    Pair(Side kafka, Side balsa, String prefix, RandomGenerator random, Findings findings) {
        this.kafka = kafka;
        this.balsa = balsa;
        this.prefix = prefix;
        this.random = random;
        this.findings = findings;
    }

    /** Returns whether the sequence ran to its end. */
    boolean run(Consumer<Pair> sequence) {
        try {
            onEach(side ->
                    side.require(TopicRequests.metadata(Side.SHARED_TOPIC).capturing("$shared", "topic_id")));
            sequence.accept(this);
            return true;
        } catch (Diverged alreadyRecorded) {
            return false;
        } catch (RuntimeException | AssertionError e) {
            transcript.add(Utils.stackTrace(e));
            findings.add("A sequence failed: " + e.toString().replace(prefix, ""), transcript);
            return false;
        }
    }

    /** Returns a name that no other sequence uses. */
    String name(String suffix) {
        return prefix + suffix;
    }

    int below(int bound) {
        return random.nextInt(bound);
    }

    boolean oneIn(int count) {
        return below(count) == 0;
    }

    @SafeVarargs
    final <T> T any(T... choices) {
        return choices[below(choices.length)];
    }

    <T> T anyOf(List<T> choices) {
        return choices.get(below(choices.size()));
    }

    /** For preparing and waiting, without comparing. */
    void onEach(Consumer<Side> action) {
        action.accept(kafka);
        action.accept(balsa);
    }

    /** Compares the responses to a random version of the request, and returns Kafka's. */
    JsonObject call(Request request) {
        return call(request, _ -> true);
    }

    /** Like {@link #call(Request)}, but repeats the request to Kafka, and only to Kafka, until it is ready. */
    JsonObject call(Request request, Predicate<JsonObject> isKafkaReady) {
        Request sent = withVersion(request);
        return compare(sent, kafka.await(sent, isKafkaReady), balsa.call(sent));
    }

    boolean succeeds(Request request) {
        return Trees.errors(call(request)).isEmpty();
    }

    /** Like {@link #succeeds}, for a request to the controller. */
    boolean changes(Request request) {
        JsonObject response = call(request);
        if (Trees.values(response, WireCodec.ERROR).contains("NONE")) {
            onEach(Side::awaitMetadata);
        }
        return Trees.errors(response).isEmpty();
    }

    /** Sends a request that waits for later ones. The result receives and compares the responses. */
    Runnable begin(Request request) {
        Request sent = withVersion(request);
        onEach(side -> side.begin(sent));
        return () -> compare(sent, kafka.finish(sent), balsa.finish(sent));
    }

    private Request withVersion(Request request) {
        int version = oneIn(4) ? request.maxVersion() : random.nextInt(request.minVersion(), request.maxVersion() + 1);
        transcript.add(request.api().name + " v" + version + " <" + request.label() + "> " + request.body());
        return request.upTo(version);
    }

    private JsonObject compare(Request request, JsonObject ofKafka, JsonObject ofBalsa) {
        findings.onCompared(request);
        transcript.add("  Kafka: " + ofKafka);
        transcript.add("  Balsa: " + ofBalsa);
        for (String difference : Differences.between(ofKafka, ofBalsa)) {
            findings.add(
                    request.api().name + " <" + request.label() + "> " + difference.replace(prefix, ""), transcript);
        }
        if (!READS.matcher(request.api().name).matches() && !outcome(ofKafka).equals(outcome(ofBalsa))) {
            throw new Diverged();
        }
        return ofKafka;
    }

    /** Whether any part has succeeded, and whether any has failed. */
    private static Set<Boolean> outcome(JsonObject response) {
        return Trees.values(response, WireCodec.ERROR).stream()
                .map("NONE"::equals)
                .collect(Collectors.toSet());
    }
}
