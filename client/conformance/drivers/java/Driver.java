import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.balsa.client.BalsaException;
import dev.balsa.client.Header;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.admin.OffsetSpec;
import dev.balsa.client.admin.TopicListing;
import dev.balsa.client.admin.TransactionDescription;
import dev.balsa.client.admin.TransactionState;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.consumer.ConsumerRebalanceListener;
import dev.balsa.client.consumer.ConsumerRecord;
import dev.balsa.client.consumer.NoOffsetForPartitionException;
import dev.balsa.client.consumer.OffsetAndMetadata;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.EndOffsetMismatchException;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.producer.RecordMetadata;
import dev.balsa.client.queue.Acknowledgement;
import dev.balsa.client.queue.Delivery;
import dev.balsa.client.queue.QueueConsumer;
import dev.balsa.client.queue.QueueHandler;
import dev.balsa.client.queue.QueueWorker;
import dev.balsa.client.queue.RejectException;
import dev.balsa.client.queue.RetryAfterException;
import dev.balsa.client.serialization.ByteArrayDeserializer;
import dev.balsa.client.serialization.ByteArraySerializer;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** The conformance driver of the Java client. See client/conformance/README.md. */
public final class Driver {
    private static final Map<String, String> OPTIONS = Map.ofEntries(
            Map.entry("bootstrap", "bootstrap.servers"),
            Map.entry("single_address", "single.address"),
            Map.entry("linger_ms", "linger.ms"),
            Map.entry("delivery_timeout_ms", "delivery.timeout.ms"),
            Map.entry("compression", "compression.type"),
            Map.entry("transactional_id", "transactional.id"),
            Map.entry("transaction_timeout_ms", "transaction.timeout.ms"),
            Map.entry("group", "group.id"),
            Map.entry("auto_offset_reset", "auto.offset.reset"),
            Map.entry("client_rack", "client.rack"),
            Map.entry("isolation_level", "isolation.level"),
            Map.entry("session_timeout_ms", "session.timeout.ms"),
            Map.entry("heartbeat_interval_ms", "heartbeat.interval.ms"));

    private static final Map<String, String> SECURITY_OPTIONS = Map.of(
            "ca_file", "ssl.ca.location",
            "certificate_file", "ssl.certificate.location",
            "key_file", "ssl.key.location",
            "user", "sasl.username",
            "password", "sasl.password",
            "token_file", "sasl.oauthbearer.token.file");

    private interface Client {
        Object execute(String op, JsonObject command) throws Exception;
    }

    public static void main(String[] arguments) throws Exception {
        PrintStream responses = new PrintStream(System.out, true, StandardCharsets.UTF_8);
        System.setOut(System.err);
        Gson gson = new GsonBuilder().serializeNulls().create();
        Map<String, Client> clients = new HashMap<>();
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = commands.readLine(); line != null; line = commands.readLine()) {
            JsonObject command = JsonParser.parseString(line).getAsJsonObject();
            String op = text(command, "op");
            String id = text(command, "id");
            Object response;
            try {
                Object result = null;
                switch (op) {
                    case "admin" -> clients.put(id, new AdminClient(command));
                    case "producer" -> clients.put(id, new ProducerClient(command, clients));
                    case "consumer" -> clients.put(id, new ConsumerClient(command));
                    case "queue" -> clients.put(id, new QueueClient(command));
                    case "close" -> clients.remove(id).execute(op, command);
                    default -> result = clients.get(id).execute(op, command);
                }
                response = Collections.singletonMap("ok", result);
            } catch (BalsaException | IllegalStateException e) {
                response = failure(e);
            }
            responses.println(gson.toJson(response));
        }
        System.exit(0);
    }

    private static final class AdminClient implements Client {
        private final BalsaAdmin admin;

        AdminClient(JsonObject command) {
            admin = new BalsaAdmin(options(command));
        }

        @Override
        public Object execute(String op, JsonObject command) {
            switch (op) {
                case "create_topic" -> {
                    Map<String, String> configs = new HashMap<>();
                    if (command.has("configs")) {
                        command.getAsJsonObject("configs")
                                .asMap()
                                .forEach((name, value) -> configs.put(name, value.getAsString()));
                    }
                    admin.createTopic(new NewTopic(text(command, "topic"), number(command, "partitions"), 0, configs));
                }
                case "delete_topic" -> admin.deleteTopic(text(command, "topic"));
                case "add_partitions" -> admin.addPartitions(text(command, "topic"), number(command, "partitions"));
                case "list_topics" -> {
                    return admin.listTopics().stream().map(TopicListing::name).toList();
                }
                case "describe_topic" -> {
                    return Map.of(
                            "partitions",
                            admin.describeTopic(text(command, "topic")).partitions().size());
                }
                case "end_offset" -> {
                    return admin.listOffset(partition(command), new OffsetSpec.Latest());
                }
                case "group_offsets" -> {
                    List<Object> offsets = new ArrayList<>();
                    admin.groups()
                            .committed(text(command, "group"))
                            .forEach((key, offset) -> offsets.add(List.of(key.topic(), key.partition(), offset)));
                    return offsets;
                }
                case "list_transactions" -> {
                    return admin.transactions().list().stream()
                            .map(TransactionDescription::transactionalId)
                            .toList();
                }
                case "describe_transaction" -> {
                    TransactionDescription found = admin.transactions().describe(text(command, "transactional_id"));
                    return Map.of(
                            "open", found.state() == TransactionState.ONGOING, "partitions", pairs(found.partitions()));
                }
                case "abort_transaction" -> admin.transactions().abort(text(command, "transactional_id"));
                case "close" -> admin.close();
                default -> throw new IllegalArgumentException("unknown op " + op);
            }
            return null;
        }
    }

    private static final class ProducerClient implements Client {
        private final BalsaProducer<byte[], byte[]> producer;
        private final List<Future<RecordMetadata>> futures = new ArrayList<>();
        private final Map<String, Client> clients;

        ProducerClient(JsonObject command, Map<String, Client> clients) {
            this.clients = clients;
            producer = new BalsaProducer<>(options(command), new ByteArraySerializer(), new ByteArraySerializer());
        }

        @Override
        public Object execute(String op, JsonObject command) throws Exception {
            switch (op) {
                case "send" -> command.getAsJsonArray("records").forEach(record -> send(record.getAsJsonObject()));
                case "flush" -> {
                    return flush();
                }
                case "append" -> {
                    return append(command);
                }
                case "init_transactions" -> producer.initTransactions();
                case "begin_transaction" -> producer.beginTransaction();
                case "send_offsets" -> sendOffsets(((ConsumerClient) clients.get(text(command, "consumer"))).consumer);
                case "commit_transaction" -> producer.commitTransaction();
                case "abort_transaction" -> producer.abortTransaction();
                case "close" -> producer.close();
                default -> throw new IllegalArgumentException("unknown op " + op);
            }
            return null;
        }

        private void sendOffsets(BalsaConsumer<?, ?> consumer) {
            Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
            consumer.assignment().forEach(each -> offsets.put(each, new OffsetAndMetadata(consumer.position(each))));
            producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
        }

        private long append(JsonObject command) {
            String topic = text(command, "topic");
            List<ProducerRecord<byte[], byte[]>> records = command.getAsJsonArray("records").asList().stream()
                    .map(record -> toRecord(topic, record.getAsJsonObject()))
                    .toList();
            long expected = command.get("expected_end_offset").getAsLong();
            return producer.append(topic, number(command, "partition"), records, expected) - records.size();
        }

        private static ProducerRecord<byte[], byte[]> toRecord(String topic, JsonObject record) {
            List<Header> headers = new ArrayList<>();
            if (record.has("headers")) {
                for (JsonElement header : record.getAsJsonArray("headers")) {
                    List<JsonElement> pair = header.getAsJsonArray().asList();
                    headers.add(new Header(pair.get(0).getAsString(), decode(pair.get(1))));
                }
            }
            return new ProducerRecord<>(
                    topic,
                    record.has("partition") ? number(record, "partition") : null,
                    record.has("timestamp") ? record.get("timestamp").getAsLong() : null,
                    decode(record.get("key")),
                    decode(record.get("value")),
                    headers);
        }

        private void send(JsonObject record) {
            try {
                futures.add(producer.send(toRecord(text(record, "topic"), record)));
            } catch (BalsaException | IllegalStateException e) {
                futures.add(CompletableFuture.failedFuture(e));
            }
        }

        private List<Object> flush() throws Exception {
            producer.flush();
            List<Object> results = new ArrayList<>();
            for (Future<RecordMetadata> future : futures) {
                try {
                    RecordMetadata metadata = future.get(0, TimeUnit.SECONDS);
                    results.add(Map.of("partition", metadata.partition(), "offset", metadata.offset()));
                } catch (ExecutionException e) {
                    results.add(failure(e.getCause()));
                }
            }
            futures.clear();
            return results;
        }
    }

    private static final class ConsumerClient implements Client, ConsumerRebalanceListener {
        private final BalsaConsumer<byte[], byte[]> consumer;
        private final boolean commitOnRevoke;
        private final List<Object> events = new ArrayList<>();

        ConsumerClient(JsonObject command) {
            Map<String, Object> options = options(command);
            options.put("enable.auto.commit", "false");
            consumer = new BalsaConsumer<>(options, new ByteArrayDeserializer(), new ByteArrayDeserializer());
            commitOnRevoke = command.has("commit_on_revoke")
                    && command.get("commit_on_revoke").getAsBoolean();
        }

        @Override
        public Object execute(String op, JsonObject command) {
            switch (op) {
                case "subscribe" ->
                    consumer.subscribe(
                            command.getAsJsonArray("topics").asList().stream()
                                    .map(JsonElement::getAsString)
                                    .toList(),
                            this);
                case "assign" ->
                    consumer.assign(command.getAsJsonArray("partitions").asList().stream()
                            .map(JsonElement::getAsJsonArray)
                            .map(pair -> new TopicPartition(
                                    pair.get(0).getAsString(), pair.get(1).getAsInt()))
                            .toList());
                case "seek" -> consumer.seek(partition(command), command.get("offset").getAsLong());
                case "position" -> {
                    return consumer.position(partition(command));
                }
                case "poll" -> {
                    return poll(Duration.ofMillis(number(command, "timeout_ms")));
                }
                case "commit" -> consumer.commitSync();
                case "close" -> consumer.close();
                default -> throw new IllegalArgumentException("unknown op " + op);
            }
            return null;
        }

        private Object poll(Duration timeout) {
            List<Object> records = new ArrayList<>();
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(timeout)) {
                records.add(fields(record));
            }
            Object result = Map.of("records", records, "events", List.copyOf(events));
            events.clear();
            return result;
        }

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            addEvent("assigned", partitions);
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            addEvent("revoked", partitions);
            if (commitOnRevoke) {
                consumer.commitSync();
            }
        }

        @Override
        public void onPartitionsLost(Collection<TopicPartition> partitions) {
            addEvent("lost", partitions);
        }

        private void addEvent(String type, Collection<TopicPartition> partitions) {
            events.add(Map.of("type", type, "partitions", pairs(partitions)));
        }
    }

    private static final class QueueClient implements Client, QueueHandler {
        private final QueueConsumer queue;
        private final List<Object> started = new CopyOnWriteArrayList<>();
        private final List<String> lost = new CopyOnWriteArrayList<>();
        private final CountDownLatch unblocked = new CountDownLatch(1);
        private QueueWorker worker;

        QueueClient(JsonObject command) {
            Map<String, Object> options = options(command);
            options.put("auto.offset.reset", "earliest");
            queue = new QueueConsumer(options, text(command, "topic"));
        }

        @Override
        public Object execute(String op, JsonObject command) {
            switch (op) {
                case "receive" -> {
                    Duration wait = Duration.ofMillis(number(command, "wait_ms"));
                    return queue.receive(number(command, "max_records"), wait).stream()
                            .map(QueueClient::delivered)
                            .toList();
                }
                case "acknowledge" -> {
                    List<Acknowledgement> all = command.getAsJsonArray("acknowledgements").asList().stream()
                            .map(QueueClient::acknowledgement)
                            .toList();
                    return queue.acknowledge(all).stream()
                            .map(error -> error.map(BalsaException::reason).orElse(null))
                            .toList();
                }
                case "work" -> worker = queue.work(number(command, "concurrency"), this);
                case "progress" -> {
                    return Map.of("started", started, "lost", lost);
                }
                case "unblock" -> unblocked.countDown();
                case "stop_worker" -> worker.stop();
                case "await_worker" -> worker.await();
                case "close" -> queue.close();
                default -> throw new IllegalArgumentException("unknown op " + op);
            }
            return null;
        }

        @Override
        public void handle(Delivery delivery) throws InterruptedException {
            String value = new String(delivery.record().value(), StandardCharsets.UTF_8);
            started.add(List.of(value, delivery.deliveryCount()));
            switch (value) {
                case "fail" -> throw new IllegalStateException("it failed");
                case "reject" -> throw new RejectException("it is invalid");
                case "retry" -> throw new RetryAfterException(Duration.ofHours(1), "it is early");
                case "block" -> unblocked.await();
                // Stands for the work of an application.
                case "slow" -> LockSupport.parkNanos(Duration.ofMillis(200).toNanos());
                case "crash" -> Runtime.getRuntime().halt(1);
                case "unusual" -> throw new AssertionError("€".repeat(500));
                case "unprintable" ->
                    throw new IllegalStateException() {
                        @Override
                        public String getMessage() {
                            throw new UnsupportedOperationException();
                        }
                    };
                default -> {}
            }
        }

        @Override
        public void onLockLost(Delivery delivery, BalsaException cause) {
            lost.add(cause.reason());
        }

        private static Object delivered(Delivery delivery) {
            Map<String, Object> fields = fields(delivery.record());
            fields.put("receipt", delivery.receipt());
            fields.put("delivery_count", delivery.deliveryCount());
            return fields;
        }

        private static Acknowledgement acknowledgement(JsonElement element) {
            var fields = element.getAsJsonArray();
            String receipt = fields.get(0).getAsString();
            String reason = fields.size() > 2 ? fields.get(2).getAsString() : "";
            return switch (fields.get(1).getAsString()) {
                case "accept" -> Acknowledgement.accept(receipt);
                case "release" -> Acknowledgement.release(receipt, reason);
                case "reject" -> Acknowledgement.reject(receipt, reason);
                case "return" -> Acknowledgement.giveBack(receipt);
                default -> Acknowledgement.renew(receipt);
            };
        }
    }

    private static Map<String, Object> fields(ConsumerRecord<byte[], byte[]> record) {
        List<Object> headers = new ArrayList<>();
        record.headers().forEach(header -> headers.add(Arrays.asList(header.key(), encode(header.value()))));
        Map<String, Object> fields = new HashMap<>();
        fields.put("topic", record.topic());
        fields.put("partition", record.partition());
        fields.put("offset", record.offset());
        fields.put("key", encode(record.key()));
        fields.put("value", encode(record.value()));
        fields.put("headers", headers);
        fields.put("timestamp", record.timestamp());
        return fields;
    }

    private static Map<String, Object> options(JsonObject command) {
        Map<String, Object> options = new HashMap<>();
        OPTIONS.forEach((field, option) -> {
            if (command.has(field)) {
                options.put(option, text(command, field));
            }
        });
        if (command.has("delivery_timeout_ms")) {
            // The default of the other clients. Java's own would not fit into a short delivery timeout.
            options.put("request.timeout.ms", "10000");
        }
        if (command.has("security")) {
            JsonObject security = command.getAsJsonObject("security").deepCopy();
            boolean tls = !security.has("tls") || security.remove("tls").getAsBoolean();
            security.keySet().forEach(field -> options.put(SECURITY_OPTIONS.get(field), text(security, field)));
            boolean sasl = security.has("user") || security.has("token_file");
            options.put("security.protocol", (sasl ? "SASL_" : "") + (tls ? "SSL" : "PLAINTEXT"));
            if (sasl) {
                options.put("sasl.mechanism", security.has("user") ? "PLAIN" : "OAUTHBEARER");
            }
        }
        return options;
    }

    private static List<?> pairs(Collection<TopicPartition> partitions) {
        return partitions.stream()
                .map(each -> List.of(each.topic(), each.partition()))
                .toList();
    }

    private static Object failure(Throwable thrown) {
        if (!(thrown instanceof BalsaException e)) {
            return Map.of("error", Map.of("reason", "ILLEGAL_STATE", "message", thrown.toString()));
        }
        String reason = e instanceof NoOffsetForPartitionException ? "NO_OFFSET" : e.reason();
        Map<String, Object> error = new HashMap<>(Map.of("reason", reason, "message", e.getMessage()));
        error.put("definitely_not_written", e.definitelyNotWritten());
        if (e instanceof EndOffsetMismatchException mismatch) {
            error.put("end_offset", mismatch.endOffset());
        }
        return Map.of("error", error);
    }

    private static TopicPartition partition(JsonObject command) {
        return new TopicPartition(text(command, "topic"), number(command, "partition"));
    }

    private static String text(JsonObject object, String field) {
        return object.get(field).getAsString();
    }

    private static int number(JsonObject object, String field) {
        return object.get(field).getAsInt();
    }

    private static byte[] decode(JsonElement base64) {
        return base64.isJsonNull() ? null : Base64.getDecoder().decode(base64.getAsString());
    }

    private static String encode(byte[] bytes) {
        return bytes == null ? null : Base64.getEncoder().encodeToString(bytes);
    }
}
