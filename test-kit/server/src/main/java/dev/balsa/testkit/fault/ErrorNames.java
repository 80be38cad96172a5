package dev.balsa.testkit.fault;

import dev.balsa.broker.api.intercept.InterceptedRequest;
import dev.balsa.broker.api.intercept.RequestAction;
import dev.balsa.broker.error.Failure;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.json.ControlException;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;

/** Resolves the error of a rule, which may be a Kafka error name or a Balsa reason, for either listener. */
final class ErrorNames {
    /** Kafka's errors whose closest reason has another name. */
    private static final Map<String, ErrorReason> REASONS = Map.ofEntries(
            Map.entry("NOT_LEADER_OR_FOLLOWER", ErrorReason.NOT_LEADER),
            Map.entry("LEADER_NOT_AVAILABLE", ErrorReason.NO_LEADER),
            Map.entry("COORDINATOR_NOT_AVAILABLE", ErrorReason.NO_LEADER),
            Map.entry("COORDINATOR_LOAD_IN_PROGRESS", ErrorReason.THROTTLED),
            Map.entry("CONCURRENT_TRANSACTIONS", ErrorReason.THROTTLED),
            Map.entry("NOT_ENOUGH_REPLICAS", ErrorReason.QUORUM_LOST),
            Map.entry("FENCED_LEADER_EPOCH", ErrorReason.STALE_LEADER_EPOCH),
            Map.entry("KAFKA_STORAGE_ERROR", ErrorReason.DISK_FULL),
            Map.entry("UNKNOWN_TOPIC_OR_PARTITION", ErrorReason.UNKNOWN_TOPIC),
            Map.entry("INVALID_TOPIC_EXCEPTION", ErrorReason.INVALID_NAME),
            Map.entry("MESSAGE_TOO_LARGE", ErrorReason.RECORD_TOO_LARGE),
            Map.entry("RECORD_LIST_TOO_LARGE", ErrorReason.RECORD_TOO_LARGE),
            Map.entry("CORRUPT_MESSAGE", ErrorReason.CORRUPT_BATCH),
            Map.entry("OUT_OF_ORDER_SEQUENCE_NUMBER", ErrorReason.OUT_OF_ORDER_SEQUENCE),
            Map.entry("UNKNOWN_PRODUCER_ID", ErrorReason.UNKNOWN_PRODUCER),
            Map.entry("INVALID_PRODUCER_EPOCH", ErrorReason.PRODUCER_FENCED),
            Map.entry("UNKNOWN_MEMBER_ID", ErrorReason.UNKNOWN_MEMBER),
            Map.entry("GROUP_ID_NOT_FOUND", ErrorReason.UNKNOWN_GROUP),
            Map.entry("GROUP_MAX_SIZE_REACHED", ErrorReason.GROUP_FULL),
            Map.entry("INVALID_TXN_STATE", ErrorReason.INVALID_TRANSACTION_STATE),
            Map.entry("TRANSACTION_ABORTABLE", ErrorReason.TRANSACTION_ABORTED),
            Map.entry("UNSTABLE_OFFSET_COMMIT", ErrorReason.UNSTABLE_OFFSET));

    private ErrorNames() {}

    /** Returns the name, or throws {@link ControlException} if neither protocol has it. */
    static String check(String name) {
        if (kafka(name).isEmpty() && ErrorReason.named(name).isEmpty()) {
            throw ControlException.invalid("\"error\" is " + Arguments.quoted(name)
                    + "; use the name of a Kafka error, such as NOT_LEADER_OR_FOLLOWER, REQUEST_TIMED_OUT or"
                    + " MESSAGE_TOO_LARGE, or a Balsa reason, such as NO_LEADER");
        }
        return name;
    }

    static RequestAction action(Rule rule, boolean isKafka) {
        Optional<Errors> kafka = kafka(rule.error());
        if (isKafka && kafka.isPresent()) {
            // The listener translates other reasons depending on the request, but never this one.
            return new RequestAction(RequestAction.Kind.FAIL, ErrorReason.INTERNAL, rule.error(), rule.topic());
        }
        boolean isRetriable = kafka.filter(error -> error.exception() instanceof RetriableException)
                .isPresent();
        ErrorReason reason = ErrorReason.named(rule.error())
                .orElse(REASONS.getOrDefault(
                        rule.error(), isRetriable ? ErrorReason.COMMIT_TIMEOUT : ErrorReason.INTERNAL));
        return new RequestAction(RequestAction.Kind.FAIL, reason, "", rule.topic());
    }

    /** Returns the name under which the client of a request sees a broker's error. */
    static String told(InterceptedRequest request, ErrorReason reason) {
        if (!request.isKafka()) {
            return reason.name();
        }
        Failure failure = Failure.of(reason, "");
        Errors error = switch (request.operation()) {
            case PRODUCE, METADATA, RECEIVE, ACKNOWLEDGE -> KafkaErrors.of(failure);
            case FETCH -> KafkaErrors.read(failure);
            case COMMIT, END_TRANSACTION -> KafkaErrors.coordinator(failure);
            case JOIN -> KafkaErrors.join(failure);
            case HEARTBEAT -> KafkaErrors.generation(failure);
        };
        return error.name();
    }

    private static Optional<Errors> kafka(String name) {
        return Stream.of(Errors.values())
                .filter(error -> error != Errors.NONE && error.name().equals(name))
                .findFirst();
    }
}
