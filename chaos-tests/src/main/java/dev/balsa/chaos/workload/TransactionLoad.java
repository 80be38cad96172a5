package dev.balsa.chaos.workload;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The producers of the transactional workload. Each has a transactional id, and commits offsets to a group of the same
 * name; see {@link InputPositions}.
 *
 * @param prefix the prefix of the transactional ids
 */
public record TransactionLoad(String prefix) {
    /** Short, because an abandoned transaction blocks all committed reads of its partitions. */
    static final int TIMEOUT_MS = 2_000;

    static final int MAX_PARTITIONS = 3;

    private static final int SENDS_PER_TRANSACTION = 5;

    /** Returns the rate of transactions that amounts to this rate of sends. */
    static double perSecond(double sendsPerSecond) {
        return sendsPerSecond / SENDS_PER_TRANSACTION;
    }

    private List<String> interactiveIds() {
        return List.of(prefix + "-txn-1", prefix + "-txn-2");
    }

    private String atomicId() {
        return prefix + "-txn-atomic";
    }

    /** Returns the id of the producer that uses the client library. */
    String libraryId() {
        return prefix + "-txn-library";
    }

    /** Returns the id of the producer that uses Kafka's protocol. No other producer takes it over. */
    String kafkaId() {
        return prefix + "-txn-kafka";
    }

    /** Returns the ids of the {@link #producers}. */
    public List<String> rawIds() {
        return Stream.concat(interactiveIds().stream(), Stream.of(atomicId())).toList();
    }

    List<String> ids() {
        return Stream.concat(rawIds().stream(), Stream.of(libraryId())).toList();
    }

    /** Returns a factory for each producer that uses raw gRPC. */
    List<Function<ClientProcess, RawClient>> producers(WorkloadContext context) {
        List<String> victims =
                ids().stream().filter(id -> !id.equals(atomicId())).toList();
        List<Function<ClientProcess, RawClient>> factories = new ArrayList<>();
        for (String id : interactiveIds()) {
            factories.add(process -> new RawTransactor(process, context, id, victims));
        }
        factories.add(process -> new AtomicWriter(process, context, atomicId()));
        return factories;
    }
}
