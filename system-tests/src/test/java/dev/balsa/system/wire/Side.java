package dev.balsa.system.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.apache.kafka.common.utils.Utils;

/** The connections of one sequence to one broker, and its variables. */
final class Side implements AutoCloseable {
    /** Has six partitions and never changes. Its id is {@code $shared}. */
    static final String SHARED_TOPIC = "shared";

    private static final Set<String> TRANSIENT = Set.of(
            "COORDINATOR_LOAD_IN_PROGRESS",
            "COORDINATOR_NOT_AVAILABLE",
            "NOT_COORDINATOR",
            "CONCURRENT_TRANSACTIONS",
            "LEADER_NOT_AVAILABLE",
            "NOT_LEADER_OR_FOLLOWER");

    private final WireConnection connection;
    private final WireConnection background;
    private final Map<String, JsonElement> variables = new HashMap<>();
    private final Normalizer normalizer;
    private final String marker;

    /** @param marker a topic that no other running sequence uses */
    Side(String address, String prefix, String marker) throws IOException {
        this.connection = new WireConnection(address);
        this.background = new WireConnection(address);
        this.normalizer = new Normalizer(prefix, Utils.getPort(address));
        this.marker = marker;
    }

    /** Sends the newest version that the request allows, and repeats it after the errors that depend on timing. */
    JsonObject call(Request request) {
        return await(request, _ -> true);
    }

    JsonObject await(Request request, Predicate<JsonObject> condition) {
        long deadlineNanos = System.nanoTime() + WireConnection.TIMEOUT.toNanos();
        for (int attempt = 1; ; attempt++) {
            send(connection, request);
            JsonObject response = receive(connection, request);
            if (Collections.disjoint(Trees.errors(response), TRANSIENT) && condition.test(response)) {
                return response;
            }
            assertTrue(System.nanoTime() < deadlineNanos, () -> request + " still gets " + response);
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(attempt));
        }
    }

    void require(Request request) {
        assertEquals(List.of(), Trees.errors(call(request)), request::toString);
    }

    /** Sends a request whose response depends on later ones. */
    void begin(Request request) {
        send(background, request);
    }

    JsonObject finish(Request request) {
        return receive(background, request);
    }

    /**
     * Waits until all parts of the broker have applied the acknowledged changes of metadata. Kafka shows a change
     * before it has applied it everywhere, but not before it has applied the previous one.
     */
    void awaitMetadata() {
        for (int round = 0; round < 2; round++) {
            String value = Long.toString(System.nanoTime() & Long.MAX_VALUE);
            require(ConfigSequence.set(ConfigSequence.TOPIC, marker, "delete.retention.ms", value));
            await(
                    ConfigSequence.describe(ConfigSequence.TOPIC, marker, List.of("delete.retention.ms")),
                    response -> Trees.values(response, "value").contains(value));
        }
    }

    /** Kafka responds to a join before it has written the group. Reads see it after a later write to the same log. */
    void awaitGroups() {
        require(GroupRequests.commit(marker));
    }

    private void send(WireConnection target, Request request) {
        try {
            target.send(
                    request.api(), request.maxVersion(), resolve(request.body().deepCopy()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private JsonObject receive(WireConnection source, Request request) {
        JsonObject response;
        try {
            response = source.receive();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (Trees.errors(response).stream().allMatch("MEMBER_ID_REQUIRED"::equals)) {
            request.captures()
                    .forEach((variable, field) -> Trees.owners(response, field)
                            .min(Comparator.comparing(owner -> normalizer.isNamed(field, owner.get(field))))
                            .ifPresent(owner -> {
                                variables.put(variable, owner.get(field));
                                normalizer.name(field, owner.get(field), variable);
                            }));
        }
        return normalizer.normalize(request, response);
    }

    private JsonElement resolve(JsonElement tree) {
        if (tree instanceof JsonObject object) {
            object.asMap().replaceAll((_, child) -> resolve(child));
        } else if (tree instanceof JsonArray array) {
            array.asList().replaceAll(this::resolve);
        } else if (Trees.text(tree).startsWith("$")) {
            String[] terms = tree.getAsString().split("\\+");
            JsonElement value = Objects.requireNonNull(variables.get(terms[0]), terms[0]);
            return terms.length == 1 ? value : new JsonPrimitive(value.getAsLong() + Long.parseLong(terms[1]));
        }
        return tree;
    }

    @Override
    public void close() throws IOException {
        try (background) {
            connection.close();
        }
    }
}
