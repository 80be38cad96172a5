package dev.balsa.chaos.history;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonArray;
import com.google.gson.JsonDeserializer;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonSerializer;
import com.google.gson.Strictness;
import dev.balsa.chaos.history.RecordValidation.InvalidField;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Converts headers and events to and from the JSON lines of docs/reference/history-format.md. Unknown fields are
 * ignored. Thread-safe.
 */
final class HistoryJson {
    private static final String FORMAT = "balsa-history";
    private static final String ADVICE = "docs/reference/history-format.md describes every line";

    /** By the value of {@code type}. {@code lost} is a variant of {@code revoked}. */
    private static final Map<String, Class<? extends HistoryEvent>> EVENTS = Map.ofEntries(
            Map.entry("invoke", HistoryEvent.Invoked.class),
            Map.entry("ok", HistoryEvent.Succeeded.class),
            Map.entry("fail", HistoryEvent.Rejected.class),
            Map.entry("info", HistoryEvent.Unknown.class),
            Map.entry("assign", HistoryEvent.Assigned.class),
            Map.entry("seek", HistoryEvent.Sought.class),
            Map.entry("gained", HistoryEvent.Gained.class),
            Map.entry("revoked", HistoryEvent.Revoked.class),
            Map.entry("begin", HistoryEvent.Began.class),
            Map.entry("fault", HistoryEvent.Fault.class),
            Map.entry("election", HistoryEvent.Elected.class),
            Map.entry("phase", HistoryEvent.PhaseBegan.class),
            Map.entry("drained", HistoryEvent.Drained.class),
            Map.entry("expiry", HistoryEvent.Expiry.class),
            Map.entry("halt", HistoryEvent.ReplicaHalted.class),
            Map.entry("exit", HistoryEvent.BrokerExited.class),
            Map.entry("join", HistoryEvent.Joined.class),
            Map.entry("health", HistoryEvent.HealthChecked.class),
            Map.entry("keys", HistoryEvent.KeysChecked.class),
            Map.entry("backup", HistoryEvent.BackupChecked.class),
            Map.entry("queue", HistoryEvent.QueueChecked.class),
            Map.entry("tombstones", HistoryEvent.TombstonesChecked.class),
            Map.entry("abort", HistoryEvent.Aborted.class),
            Map.entry("note", HistoryEvent.Note.class));

    private static final Map<Class<?>, String> EVENT_NAMES =
            EVENTS.entrySet().stream().collect(Collectors.toUnmodifiableMap(Map.Entry::getValue, Map.Entry::getKey));

    private static final Gson GSON = new GsonBuilder()
            .setStrictness(Strictness.STRICT)
            .serializeNulls()
            .disableHtmlEscaping()
            .registerTypeAdapterFactory(new RecordValidation())
            .registerTypeAdapter(long[].class, (JsonSerializer<long[]>) (values, _, _) -> toArray(values))
            .registerTypeAdapter(
                    long[].class, (JsonDeserializer<long[]>) (json, _, _) -> fromArray(json.getAsJsonArray()))
            .create();

    private record Envelope(long t, String type) {}

    private record Call(int p, long op, String f) {}

    /** @param seed a string, because many JSON parsers cannot represent every 64-bit integer */
    private record Header(
            @IfAbsent("''") String format,
            int version,
            @IfAbsent("''") String name,
            @IfAbsent("'0'") String seed,
            @IfAbsent("0") int brokers,
            @IfAbsent("[]") List<String> plan,
            @IfAbsent("''") String replay,
            @IfAbsent("''") String started,
            @IfAbsent("false") boolean recordsElections,
            @IfAbsent("1000") long minOperations,
            @IfAbsent("1") int minFaults,
            @IfAbsent("100") int gapMs,
            @IfAbsent("5000") int recoveryMs) {}

    private HistoryJson() {}

    /** Returns the first line of a history, with its line break. */
    static String encode(HistoryHeader header) {
        Header flat = new Header(
                FORMAT,
                HistoryHeader.VERSION,
                header.name(),
                Long.toString(header.seed()),
                header.brokers(),
                header.plan(),
                header.replay(),
                header.started(),
                header.recordsElections(),
                header.minimumActivity().operations(),
                header.minimumActivity().faults(),
                header.limits().gapMs(),
                header.limits().recoveryMs());
        return GSON.toJson(flat) + "\n";
    }

    /** Returns an event's line, with its line break. */
    static String encode(long timeNs, HistoryEvent event) {
        JsonObject json = new JsonObject();
        json.addProperty("t", timeNs);
        if (event.process() != HistoryEvent.NO_PROCESS) {
            json.addProperty("p", event.process());
        }
        boolean isLost = event instanceof HistoryEvent.Revoked revoked && revoked.isLost();
        json.addProperty("type", isLost ? "lost" : EVENT_NAMES.get(event.getClass()));
        if (event instanceof HistoryEvent.Invoked(int process, long operation, Request request)) {
            merge(json, new Call(process, operation, request.function()), request);
        } else if (event
                instanceof HistoryEvent.Succeeded(int process, long operation, String function, Response response)) {
            merge(json, new Call(process, operation, function), response);
            if (response instanceof Response.Sent sent && sent.offsets().length == 0) {
                json.remove("offsets");
            }
        } else {
            merge(json, event);
            json.remove("isLost");
        }
        return GSON.toJson(json) + "\n";
    }

    private static void merge(JsonObject json, Object... parts) {
        for (Object part : parts) {
            json.asMap().putAll(GSON.toJsonTree(part).getAsJsonObject().asMap());
        }
    }

    static HistoryHeader decodeHeader(String text) throws HistoryFormatException {
        return decode(1, text, json -> {
            Header flat = GSON.fromJson(json, Header.class);
            if (!flat.format().equals(FORMAT)) {
                throw new InvalidField("this is not the header of a history");
            }
            if (flat.version() > HistoryHeader.VERSION) {
                throw new InvalidField("format version " + flat.version() + " needs a newer release of Balsa");
            }
            return new HistoryHeader(
                    flat.name(),
                    Long.parseLong(flat.seed()),
                    flat.brokers(),
                    flat.plan(),
                    flat.replay(),
                    flat.started(),
                    flat.recordsElections(),
                    new HistoryHeader.MinimumActivity(flat.minOperations(), flat.minFaults()),
                    new HistoryHeader.Limits(flat.gapMs(), flat.recoveryMs()));
        });
    }

    static HistoryLine decodeEvent(long line, String text) throws HistoryFormatException {
        return decode(line, text, json -> {
            Envelope envelope = GSON.fromJson(json, Envelope.class);
            return new HistoryLine(line, envelope.t(), event(envelope.type(), json));
        });
    }

    private static <T> T decode(long line, String text, Function<JsonObject, T> binder) throws HistoryFormatException {
        JsonElement json;
        try {
            json = Objects.requireNonNullElse(GSON.fromJson(text, JsonElement.class), JsonNull.INSTANCE);
        } catch (JsonParseException e) {
            throw new HistoryFormatException(line, "not one JSON object", ADVICE, e);
        }
        try {
            return binder.apply(json.getAsJsonObject());
        } catch (InvalidField e) {
            throw new HistoryFormatException(line, String.valueOf(e.getMessage()), ADVICE, e);
        } catch (JsonParseException | IllegalStateException | NumberFormatException | ArithmeticException e) {
            String cause = String.valueOf(e.getMessage()).lines().findFirst().orElse("");
            throw new HistoryFormatException(line, "not an object of this format: " + cause, ADVICE, e);
        }
    }

    private static HistoryEvent event(String type, JsonObject json) {
        return switch (type) {
            case "invoke", "ok" -> {
                Call call = GSON.fromJson(json, Call.class);
                Signature signature = lookUp(Signature.BY_FUNCTION, "operation", call.f());
                yield type.equals("invoke")
                        ? new HistoryEvent.Invoked(
                                call.p(), call.op(), validated(GSON.fromJson(json, signature.request())))
                        : new HistoryEvent.Succeeded(
                                call.p(), call.op(), call.f(), validated(GSON.fromJson(json, signature.response())));
            }
            case "revoked", "lost" -> {
                json.addProperty("isLost", type.equals("lost"));
                yield GSON.fromJson(json, HistoryEvent.Revoked.class);
            }
            default -> GSON.fromJson(json, lookUp(EVENTS, "type", type));
        };
    }

    private static <T> T lookUp(Map<String, T> known, String kind, String name) {
        T found = known.get(name);
        if (found == null) {
            throw new InvalidField("there is no " + kind + " " + name);
        }
        return found;
    }

    private static <T> T validated(T payload) {
        if (payload instanceof Request.Send send) {
            if (send.values().length == 0) {
                throw new InvalidField("v has to be a list of numbers");
            }
            RecordValidation.requireNotNegative("a value", send.values());
        } else if (payload instanceof Response.Sent sent) {
            RecordValidation.requireNotNegative("an offset", sent.offsets());
        } else if (payload instanceof Response.Polled polled) {
            for (Response.Batch batch : polled.batches()) {
                if (batch.offsets().length != batch.values().length) {
                    throw new InvalidField("a batch needs k, and as many offsets as v");
                }
                RecordValidation.requireNotNegative("an offset", batch.offsets());
            }
        }
        return payload;
    }

    /** A record that no producer sent is written as null. */
    private static JsonArray toArray(long[] values) {
        JsonArray array = new JsonArray(values.length);
        for (long value : values) {
            array.add(value == Response.Batch.FOREIGN ? null : (Long) value);
        }
        return array;
    }

    private static long[] fromArray(JsonArray array) {
        long[] values = new long[array.size()];
        Arrays.setAll(
                values,
                i -> array.get(i).isJsonNull() ? Response.Batch.FOREIGN : RecordValidation.integer(array.get(i)));
        return values;
    }
}
