package dev.balsa.system.differential;

import dev.balsa.system.differential.Step.Completion;
import dev.balsa.system.differential.Step.Message;
import dev.balsa.system.differential.Step.MessageHeader;
import dev.balsa.system.differential.Step.Offset;
import dev.balsa.system.differential.Step.Partition;
import dev.balsa.system.differential.Step.Payload;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Derives a call sequence from a seed. It predicts no results. It tracks only enough state to choose useful arguments
 * and to avoid calls whose outcome depends on timing or is a {@link DeliberateDifference}.
 */
final class SequenceGenerator {
    private static final int STEPS = 80;
    private static final int MAX_MESSAGE_BYTES = 20_000;
    private static final int MAX_PARTITIONS = 4;
    private static final String ILLEGAL_TOPIC = "no spaces";

    private enum Mode {
        NONE,
        ASSIGNED,
        TOPICS,
        PATTERN
    }

    private final Random random;
    private final String prefix;
    private final String plainTopic;
    private final String limitedTopic;
    private final String missingTopic;
    private final List<Step> steps = new ArrayList<>();
    private final Map<String, Integer> partitionCounts = new TreeMap<>();

    private boolean compresses;
    private boolean hasGroup;
    private boolean autoCommits;
    private String reset;
    private Mode mode;
    private List<Partition> assigned;
    private List<String> subscribed;

    /** Topics of which the consumer may have cached an old partition count. */
    private final Set<String> grown = new HashSet<>();

    private SequenceGenerator(long seed) {
        // Random's first outputs are similar for neighboring seeds.
        random = new Random(seed * 0x9E3779B97F4A7C15L);
        prefix = "s" + seed + "-";
        plainTopic = prefix + "a";
        limitedTopic = prefix + "b";
        missingTopic = prefix + "missing";
    }

    /** The names of the sequence's topics and groups contain the seed, so that sequences can share a broker. */
    static List<Step> generate(long seed) {
        return new SequenceGenerator(seed).generate();
    }

    private List<Step> generate() {
        createTopic(plainTopic, 2, Map.of());
        createTopic(
                limitedTopic,
                1,
                new TreeMap<>(Map.of(
                        "max.message.bytes",
                        Integer.toString(MAX_MESSAGE_BYTES),
                        "message.timestamp.type",
                        pick("CreateTime", "LogAppendTime"))));
        openProducer();
        send(Completion.FLUSH);
        openConsumer();
        while (steps.size() < STEPS) {
            switch (random.nextInt(20)) {
                case 0, 1, 2 -> send(pick(Completion.GET, Completion.FLUSH));
                case 3 -> sendAtLimit();
                case 4 -> otherProducerCall();
                case 5 -> administer();
                case 6 -> replaceConsumer();
                case 7 -> invalidConsumerCall();
                case 8, 9 -> lookUp();
                default -> consume();
            }
        }
        // Reveal what the sequence has written and committed.
        openInspectingConsumer();
        steps.add(new Step.Committed(allPartitions()));
        steps.add(new Step.Assign(allPartitions()));
        steps.add(new Step.SeekToBeginning(List.of()));
        steps.add(new Step.PollToEnd());
        return List.copyOf(steps);
    }

    private void createTopic(String topic, int partitions, Map<String, String> options) {
        steps.add(new Step.CreateTopic(topic, partitions, options));
        partitionCounts.put(topic, partitions);
    }

    private void openProducer() {
        Map<String, String> options = new TreeMap<>();
        options.put("compression.type", pick("none", "none", "gzip", "snappy", "lz4", "zstd"));
        options.put("linger.ms", pick("0", "5"));
        options.put("batch.size", pick("0", "200", "16384"));
        options.put("max.request.size", "100000");
        if (oneIn(4)) {
            options.putAll(pick(Map.of("acks", "1"), Map.of("enable.idempotence", "false")));
        }
        compresses = !options.get("compression.type").equals("none");
        steps.add(new Step.OpenProducer(options));
    }

    private void send(Completion completion) {
        steps.add(new Step.Send(
                Stream.generate(this::message).limit(1 + random.nextInt(8)).toList(), completion));
    }

    private Message message() {
        Partition target = anyPartition();
        Payload key = oneIn(3) ? null : payload(pick(0, 1, 3, 4, 7));
        // The partition of a record without a key is random.
        Integer partition = key != null && oneIn(2) ? null : Integer.valueOf(target.index());
        Long timestamp = oneIn(5) ? null : Long.valueOf(100L * random.nextInt(10));
        Payload value = oneIn(6) ? null : payload(pick(0, 1, 10, 10, 100, 300, 1500, Payload.UNDESERIALIZABLE_SIZE));
        List<MessageHeader> headers = oneIn(2)
                ? null
                : Stream.generate(() ->
                                new MessageHeader(pick("", "a", "a", "é世"), oneIn(3) ? null : payload(pick(0, 5))))
                        .limit(random.nextInt(4))
                        .toList();
        return switch (random.nextInt(60)) {
            case 0 -> new Message(null, partition, timestamp, key, value, headers);
            case 1 -> new Message(target.topic(), -1, timestamp, key, value, headers);
            case 2 -> new Message(target.topic(), partition, -1L, key, value, headers);
            case 3 -> new Message(target.topic(), partition, timestamp, key, payload(150_000), headers);
            case 4 ->
                new Message(target.topic(), partition, timestamp, key, value, List.of(new MessageHeader(null, key)));
            default -> new Message(target.topic(), partition, timestamp, key, value, headers);
        };
    }

    /** Sends a record alone, because a broker rejects whole batches and batching depends on timing. */
    private void sendAtLimit() {
        Message message;
        if (oneIn(2)) {
            // An uncompressed batch is 72 bytes larger than this value. Compressed sizes depend on the library.
            int size = compresses ? pick(15_000, 30_000) : MAX_MESSAGE_BYTES - 72 + pick(-1, 0, 1);
            message = new Message(limitedTopic, 0, 500L, null, payload(size), null);
        } else {
            long aheadMs = pick(50, 70) * 60_000L;
            message = new Message(anyTopic(), 0, Message.AHEAD + aheadMs, null, payload(1), null);
        }
        steps.add(new Step.Send(List.of(message), Completion.GET));
    }

    private void otherProducerCall() {
        switch (random.nextInt(7)) {
            case 0 -> steps.add(new Step.ProducerPartitionsFor(pick(anyTopic(), anyTopic(), ILLEGAL_TOPIC, null)));
            case 1 -> steps.add(new Step.SendToMissing(missingPartition()));
            case 2 -> {
                String topic = pick(ILLEGAL_TOPIC, "..", "x".repeat(250));
                steps.add(new Step.Send(List.of(new Message(topic, null, 1L, null, null, null)), Completion.GET));
            }
            case 3 -> steps.add(pick(new Step.Flush(), new Step.CloseProducer(-1)));
            case 4 -> openProducer();
            default -> {
                send(Completion.CLOSE);
                switch (random.nextInt(3)) {
                    case 0 -> send(Completion.GET);
                    case 1 -> steps.add(new Step.Flush());
                    default -> steps.add(new Step.CloseProducer(0));
                }
                openProducer();
            }
        }
    }

    private void administer() {
        if (oneIn(2)) {
            // An open consumer may or may not have prefetched the deleted records.
            steps.add(new Step.CloseConsumer());
            steps.add(new Step.DeleteRecords(anyPartition(), oneIn(6) ? pick(-1L, -2L) : anyOffset()));
            openConsumer();
            return;
        }
        String topic = anyTopic();
        int count = partitionCounts.get(topic);
        if (count == MAX_PARTITIONS || oneIn(4)) {
            steps.add(new Step.AddPartitions(pick(topic, missingTopic), count));
        } else if (!(isSubscribed() && (autoCommits || reset.equals("latest")))) {
            boolean rebalances = isSubscribed();
            if (rebalances) {
                pollToEnd();
            }
            steps.add(new Step.AddPartitions(topic, count + 1));
            partitionCounts.put(topic, count + 1);
            grown.add(topic);
            // Naming the new partition makes the producer refresh the count by which it hashes keys.
            steps.add(new Step.Send(List.of(new Message(topic, count, 1L, null, payload(1), null)), Completion.GET));
            if (rebalances) {
                pollToEnd();
            }
            commitStart(new Partition(topic, count));
        }
    }

    /** Commits what Balsa's coordinator may have committed by itself for an added partition. */
    private void commitStart(Partition partition) {
        boolean replaces = !hasGroup || isSubscribed();
        if (replaces) {
            openInspectingConsumer();
        }
        steps.add(new Step.CommitSync(Map.of(partition, new Offset(0, ""))));
        if (replaces) {
            openConsumer();
        }
    }

    private void openInspectingConsumer() {
        steps.add(new Step.OpenConsumer(
                new TreeMap<>(Map.of("group.id", prefix + "group", "enable.auto.commit", "false"))));
    }

    private void replaceConsumer() {
        if (oneIn(4)) {
            steps.add(new Step.Wakeup());
        }
        steps.add(new Step.CloseConsumer());
        if (oneIn(2)) {
            steps.add(pick(
                    new Step.PollOnce(0),
                    new Step.Describe(),
                    new Step.CommitSync(null),
                    new Step.Assign(somePartitions()),
                    new Step.Subscribe(List.of(plainTopic)),
                    new Step.Unsubscribe(),
                    new Step.EndOffsets(somePartitions()),
                    new Step.ListTopics(prefix),
                    new Step.Wakeup(),
                    new Step.CloseConsumer()));
        }
        openConsumer();
    }

    private void openConsumer() {
        hasGroup = !oneIn(8);
        autoCommits = hasGroup && oneIn(4);
        reset = pick("earliest", "earliest", "earliest", "latest", "latest", "none");
        Map<String, String> options = new TreeMap<>();
        if (hasGroup) {
            options.put("group.id", prefix + "group");
            options.put("enable.auto.commit", Boolean.toString(autoCommits));
        }
        options.put("auto.offset.reset", reset);
        options.put("max.poll.records", pick("1", "3", "500"));
        if (oneIn(4)) {
            options.put("max.partition.fetch.bytes", "100");
        }
        steps.add(new Step.OpenConsumer(options));
        release();
        grown.clear();
    }

    private void consume() {
        if (mode == Mode.NONE && !oneIn(6)) {
            selectPartitions();
            return;
        }
        switch (random.nextInt(24)) {
            case 0, 1 -> selectPartitions();
            case 2, 3, 4, 5, 6 -> pollToEnd();
            case 7, 8, 9 -> steps.add(new Step.Seek(usuallyAssigned(), anyOffset()));
            case 10 -> steps.add(new Step.SeekToBeginning(several(this::usuallyAssigned)));
            case 11 -> steps.add(new Step.SeekToEnd(several(this::usuallyAssigned)));
            case 12, 13 -> steps.add(new Step.Positions());
            case 14 -> steps.add(new Step.Pause(several(this::usuallyAssigned)));
            case 15 -> steps.add(new Step.Resume(several(this::usuallyAssigned)));
            case 16 -> steps.add(new Step.Describe());
            case 17, 18, 19 -> commit();
            case 20 -> steps.add(new Step.Committed(somePartitions()));
            case 21 -> currentLag();
            case 22 -> wakeUp();
            default -> unsubscribe();
        }
    }

    private void selectPartitions() {
        // With `none`, one partition's error races with another's records.
        if (reset.equals("none")) {
            assign(List.of(anyPartition()));
        } else if (mode == Mode.ASSIGNED ? !oneIn(5) : mode == Mode.NONE ? oneIn(2) : oneIn(5)) {
            assign(Stream.generate(this::anyPartition)
                    .limit(1 + random.nextInt(3))
                    .toList());
        } else if (!(autoCommits && isSubscribed())) {
            subscribe(mode == Mode.PATTERN ? !oneIn(4) : !autoCommits && oneIn(4));
        }
    }

    private void assign(List<Partition> partitions) {
        steps.add(new Step.Assign(partitions));
        if (!isSubscribed()) {
            mode = Mode.ASSIGNED;
            assigned = partitions;
        }
    }

    private void subscribe(boolean byPattern) {
        Mode requested = byPattern ? Mode.PATTERN : Mode.TOPICS;
        boolean replaces = mode == requested;
        if (replaces) {
            // Whether records of the old subscription are still returned depends on timing.
            pollToEnd();
        }
        List<String> topics = pick(List.of(plainTopic), List.of(limitedTopic), List.of(plainTopic, limitedTopic));
        steps.add(byPattern ? new Step.SubscribePattern(String.join("|", topics)) : new Step.Subscribe(topics));
        if (hasGroup && (replaces || mode == Mode.NONE)) {
            mode = requested;
            subscribed = topics;
            if (replaces || byPattern || !oneIn(4)) {
                pollToEnd();
            }
        }
    }

    private void pollToEnd() {
        steps.add(new Step.PollToEnd());
        if (isSubscribed()) {
            assigned = allPartitions().stream()
                    .filter(partition -> subscribed.contains(partition.topic()))
                    .toList();
        }
    }

    private void unsubscribe() {
        Step step = pick(new Step.Unsubscribe(), new Step.Assign(List.of()), new Step.Subscribe(List.of()));
        steps.add(step);
        if (hasGroup || !(step instanceof Step.Subscribe)) {
            release();
        }
    }

    private void release() {
        mode = Mode.NONE;
        assigned = List.of();
        subscribed = List.of();
    }

    private boolean isSubscribed() {
        return mode == Mode.TOPICS || mode == Mode.PATTERN;
    }

    private void commit() {
        Map<Partition, Offset> offsets = null;
        if (oneIn(2)) {
            offsets = new LinkedHashMap<>();
            for (Partition partition : several(this::usuallyAssigned)) {
                if (isSubscribed() && !assigned.isEmpty() && !assigned.contains(partition)) {
                    continue;
                }
                String metadata = oneIn(8) ? "x".repeat(pick(4096, 4097)) : pick(null, "", "note", "é世");
                offsets.put(partition, new Offset(oneIn(20) ? -1 : anyOffset(), metadata));
            }
        }
        steps.add(oneIn(3) ? new Step.CommitAsync(offsets) : new Step.CommitSync(offsets));
    }

    private void currentLag() {
        List<Partition> partition = List.of(usuallyAssigned());
        // Either call leaves the position inside the log.
        steps.add(pick(new Step.SeekToBeginning(partition), new Step.SeekToEnd(partition)));
        steps.add(new Step.Positions());
        send(Completion.GET);
        steps.add(new Step.CurrentLag(partition.getFirst()));
    }

    private void wakeUp() {
        if (assigned.isEmpty() || reset.equals("none")) {
            return;
        }
        pollToEnd();
        steps.add(new Step.Wakeup());
        // These calls do not block, so the wakeup stays pending.
        steps.add(pick(new Step.Wakeup(), new Step.Describe(), new Step.Positions(), new Step.Pause(List.of())));
        steps.add(pick(new Step.PollOnce(0), new Step.PollOnce(60_000), new Step.EndOffsets(List.of(anyPartition()))));
    }

    private void lookUp() {
        switch (random.nextInt(10)) {
            case 0 -> steps.add(new Step.BeginningOffsets(somePartitions()));
            case 1 -> steps.add(new Step.EndOffsets(somePartitions()));
            case 2 -> steps.add(new Step.ListTopics(prefix));
            case 3 -> steps.add(new Step.GroupMetadata());
            case 4 -> steps.add(new Step.EndOffsetOfMissing(missingPartition()));
            case 5 -> {
                String topic = pick(anyTopic(), anyTopic(), missingTopic, ILLEGAL_TOPIC);
                if (!grown.contains(topic)) {
                    steps.add(new Step.ConsumerPartitionsFor(topic));
                }
            }
            default -> {
                Map<Partition, Long> timestamps = new LinkedHashMap<>();
                for (Partition partition : somePartitions()) {
                    timestamps.put(partition, oneIn(10) ? pick(-1L, Long.MAX_VALUE) : 50L * random.nextInt(21));
                }
                steps.add(new Step.OffsetsForTimes(timestamps));
            }
        }
    }

    private void invalidConsumerCall() {
        Partition unassigned = new Partition(missingTopic, 0);
        steps.add(pick(
                new Step.PollOnce(-1),
                new Step.Seek(usuallyAssigned(), -1),
                new Step.Position(unassigned),
                new Step.Pause(List.of(usuallyAssigned(), unassigned)),
                new Step.SeekToEnd(List.of(usuallyAssigned(), unassigned)),
                new Step.SeekToBeginning(null),
                new Step.SeekToEnd(null),
                new Step.Assign(null),
                new Step.Assign(List.of(new Partition(" ", 0))),
                new Step.Subscribe(null),
                new Step.Subscribe(Arrays.asList(plainTopic, null)),
                new Step.Subscribe(List.of(" ")),
                new Step.SubscribePattern(null),
                new Step.SubscribePattern("")));
    }

    private Payload payload(int size) {
        return new Payload(random.nextInt(100), size, oneIn(2));
    }

    private long anyOffset() {
        return oneIn(8) ? 1000 : random.nextInt(8);
    }

    private String anyTopic() {
        return pick(plainTopic, limitedTopic);
    }

    private List<Partition> allPartitions() {
        return partitionCounts.entrySet().stream()
                .flatMap(topic ->
                        IntStream.range(0, topic.getValue()).mapToObj(index -> new Partition(topic.getKey(), index)))
                .toList();
    }

    private Partition anyPartition() {
        List<Partition> all = allPartitions();
        return all.get(random.nextInt(all.size()));
    }

    private Partition missingPartition() {
        return pick(new Partition(missingTopic, 0), new Partition(plainTopic, MAX_PARTITIONS));
    }

    private Partition usuallyAssigned() {
        return assigned.isEmpty() || oneIn(10) ? anyPartition() : assigned.get(random.nextInt(assigned.size()));
    }

    private List<Partition> somePartitions() {
        List<Partition> all = new ArrayList<>(allPartitions());
        Collections.shuffle(all, random);
        return List.copyOf(all.subList(0, random.nextInt(all.size() + 1)));
    }

    private List<Partition> several(Supplier<Partition> partitions) {
        return Stream.generate(partitions).limit(pick(0, 1, 1, 2)).toList();
    }

    private boolean oneIn(int n) {
        return random.nextInt(n) == 0;
    }

    @SafeVarargs
    private <T> T pick(T... choices) {
        return choices[random.nextInt(choices.length)];
    }
}
