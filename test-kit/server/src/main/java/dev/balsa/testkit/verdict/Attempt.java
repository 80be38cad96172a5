package dev.balsa.testkit.verdict;

import dev.balsa.broker.api.intercept.InterceptedRequest;
import dev.balsa.broker.api.intercept.RequestInterceptor.Batch;
import dev.balsa.broker.api.intercept.RequestInterceptor.Effect;
import dev.balsa.testkit.json.Arguments;
import java.util.List;

/**
 * One batch that a client has sent, and what became of it.
 *
 * @param event the id of its {@link Event}
 * @param acks 0, 1, or -1 for all
 * @param baseOffset -1 unless a broker has reported the append
 * @param leaderEpoch of the append, or 0 if unknown
 * @param error the name of the error that the client got, or empty
 * @param fault the rule that hit the request, or empty
 */
record Attempt(
        int event,
        String client,
        String topic,
        int partition,
        int acks,
        boolean isIdempotent,
        String transactionalId,
        List<Sent> records,
        Outcome outcome,
        String topicId,
        long baseOffset,
        int leaderEpoch,
        String error,
        String fault) {
    record Sent(Content content, long timestampMs, String preview) {}

    /** The result of the request, as the client received it. */
    enum Outcome {
        /** Nothing so far: the request is in flight or held, or its broker has died. */
        PENDING,
        ACKNOWLEDGED,
        /** An error that a fault or a transient condition has caused. */
        FAILED,
        /** An error that the client would have got without faults too. */
        REJECTED,
        /** The request or the response was lost. */
        NO_RESPONSE,
        /** The test held the request until the client had gone, or dropped it. */
        ABANDONED
    }

    static Attempt sent(
            String client, InterceptedRequest request, Batch batch, boolean isIdempotent, List<Sent> records) {
        return new Attempt(
                0,
                client,
                batch.topic(),
                batch.partition(),
                request.acks(),
                isIdempotent,
                request.transactionalId(),
                records,
                Outcome.PENDING,
                "",
                -1,
                0,
                "",
                "");
    }

    Attempt at(int eventId) {
        return new Attempt(
                eventId,
                client,
                topic,
                partition,
                acks,
                isIdempotent,
                transactionalId,
                records,
                outcome,
                topicId,
                baseOffset,
                leaderEpoch,
                error,
                fault);
    }

    /** A write with {@code acks=0} counts as sent, whatever happens to it. */
    boolean isConfirmed() {
        return outcome == Outcome.ACKNOWLEDGED || acks == 0;
    }

    Attempt with(Outcome told, String errorName, String hitBy) {
        return new Attempt(
                event,
                client,
                topic,
                partition,
                acks,
                isIdempotent,
                transactionalId,
                records,
                told,
                topicId,
                baseOffset,
                leaderEpoch,
                errorName,
                hitBy.isEmpty() ? fault : hitBy);
    }

    Attempt after(Effect effect) {
        return new Attempt(
                event,
                client,
                topic,
                partition,
                acks,
                isIdempotent,
                transactionalId,
                records,
                outcome,
                effect.topicId(),
                effect.firstOffset(),
                effect.leaderEpoch(),
                error,
                fault);
    }

    Event toEvent(long atMs) {
        String what = records.size() == 1
                ? Arguments.quoted(records.getFirst().preview())
                : records.size() + " records from "
                        + Arguments.quoted(records.getFirst().preview());
        String written = baseOffset < 0 ? "" : "appended at offset " + baseOffset + ", ";
        String told = switch (outcome) {
            case PENDING -> "no response";
            case ACKNOWLEDGED -> acks == 0 ? "no response expected" : "acknowledged";
            case FAILED, REJECTED -> "failed with " + error;
            case NO_RESPONSE, ABANDONED -> "the client got no response";
        };
        return new Event(
                event,
                atMs,
                outcome == Outcome.ACKNOWLEDGED ? Event.Kind.ACKNOWLEDGED : Event.Kind.FAILED,
                client,
                "produces " + what + " to " + topic + "-" + partition + " with acks=" + (acks < 0 ? "all" : acks)
                        + (isIdempotent ? " and idempotence" : "") + ": " + written + told);
    }
}
