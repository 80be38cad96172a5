package dev.balsa.broker.queue.leader;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.queue.state.QueuePayload;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The changes that a partition's queues have decided together, and the responses that await their commit. */
final class QueueRound {
    private record Response(CompletableFuture<?> call, boolean needsQuorum, Runnable send) {}

    private final QueuePayload payload = new QueuePayload();
    private final List<Response> responses = new ArrayList<>();

    QueuePayload payload() {
        return payload;
    }

    /**
     * @param needsQuorum whether the response would be wrong from a deposed leader
     * @param send also runs if the call has been abandoned or has failed
     */
    void respond(CompletableFuture<?> call, boolean needsQuorum, Runnable send) {
        responses.add(new Response(call, needsQuorum, send));
    }

    void onCommitted() {
        responses.forEach(response -> response.send().run());
    }

    void completeWithoutEntry(QueueHost host) {
        for (Response response : responses) {
            if (response.needsQuorum()) {
                host.confirmLeadership(response.call(), response.send());
            } else {
                response.send().run();
            }
        }
    }

    void fail(Failure failure) {
        responses.forEach(response -> response.call().completeExceptionally(failure.toException()));
    }
}
