package dev.balsa.testkit.cluster;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonDeserializer;
import com.google.gson.JsonParseException;
import com.google.gson.JsonPrimitive;
import com.google.gson.JsonSerializer;
import com.google.gson.TypeAdapter;
import com.google.gson.reflect.TypeToken;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonWriter;
import dev.balsa.broker.api.intercept.InterceptedRequest;
import dev.balsa.broker.api.intercept.RequestAction;
import dev.balsa.broker.api.intercept.RequestInterceptor;
import dev.balsa.broker.api.intercept.RequestInterceptor.Batch;
import dev.balsa.broker.api.intercept.RequestInterceptor.Effect;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.testkit.json.Arguments;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Exchanges JSON lines with a parent or child process. Sending never blocks, since the other side may be frozen. */
final class Pipe {
    private static final Logger LOG = LoggerFactory.getLogger(Pipe.class);

    /** The calls of {@link RequestInterceptor}, and the reply to the first two. */
    enum Kind {
        REQUEST,
        RESPONSE,
        /** The reason is that of the message's action. */
        FAILED,
        UNDELIVERED,
        ACTION
    }

    record Message(
            Kind kind, InterceptedRequest request, List<Batch> batches, List<Effect> effects, RequestAction action) {
        static Message of(Kind kind, InterceptedRequest request, List<Batch> batches, List<Effect> effects) {
            return new Message(kind, request, batches, effects, RequestAction.PROCEED);
        }

        Message reply(RequestAction decided) {
            return new Message(Kind.ACTION, request, List.of(), List.of(), decided);
        }
    }

    /** Gson has no adapter for {@link Optional}. */
    private static final class OptionalReasonAdapter extends TypeAdapter<Optional<ErrorReason>> {
        @Override
        public void write(JsonWriter json, Optional<ErrorReason> reason) throws IOException {
            json.value(reason.map(ErrorReason::name).orElse(""));
        }

        @Override
        public Optional<ErrorReason> read(JsonReader json) throws IOException {
            return ErrorReason.named(json.nextString());
        }
    }

    private final Gson gson = new GsonBuilder()
            .disableHtmlEscaping()
            .registerTypeAdapter(byte[].class, (JsonSerializer<byte[]>)
                    (bytes, _, _) -> new JsonPrimitive(Base64.getEncoder().encodeToString(bytes)))
            .registerTypeAdapter(byte[].class, (JsonDeserializer<byte[]>)
                    (text, _, _) -> Base64.getDecoder().decode(text.getAsString()))
            .registerTypeAdapter(new TypeToken<Optional<ErrorReason>>() {}.getType(), new OptionalReasonAdapter())
            .create();
    private final ExecutorService writer = Executors.newSingleThreadExecutor(
            Thread.ofPlatform().name("balsa-pipe-writer").daemon().factory());
    private final InputStream in;
    private final OutputStream out;

    Pipe(InputStream in, OutputStream out) {
        this.in = in;
        this.out = out;
    }

    /** Discards the message if the other process has ended. */
    void send(Message message) {
        try {
            writer.execute(() -> write(message));
        } catch (RejectedExecutionException e) {
            LOG.debug("The other process has ended", e);
        }
    }

    private void write(Message message) {
        try {
            out.write((gson.toJson(message) + "\n").getBytes(StandardCharsets.UTF_8));
            out.flush();
        } catch (IOException e) {
            LOG.debug("The other process has ended", e);
        }
    }

    /** Delivers messages on this thread until the other process ends. */
    void receive(Consumer<Message> receiver) {
        try (BufferedReader lines = new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8))) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                try {
                    receiver.accept(Objects.requireNonNullElseGet(gson.fromJson(line, Message.class), () -> {
                        throw new JsonParseException("empty line");
                    }));
                } catch (JsonParseException e) {
                    // A JVM agent may print here, and a killed process may leave half a line.
                    LOG.info("Ignoring output of a broker process: {}", Arguments.quoted(line));
                }
            }
        } catch (IOException e) {
            LOG.debug("The other process has ended", e);
        } finally {
            writer.shutdownNow();
        }
    }
}
