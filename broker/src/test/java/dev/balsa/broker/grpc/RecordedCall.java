package dev.balsa.broker.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.grpc.protocol.GrpcErrors;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Records the responses and status of one call, with automatic or manual flow control. */
final class RecordedCall<Q, A> implements ClientResponseObserver<Q, A> {
    private final List<A> responses = new ArrayList<>();
    private final boolean manual;
    private @Nullable ClientCallStreamObserver<Q> call;
    private @Nullable StatusRuntimeException error;
    private boolean completed;

    RecordedCall() {
        this(false);
    }

    /** @param manual receive only the responses permitted by {@link #request} */
    RecordedCall(boolean manual) {
        this.manual = manual;
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<Q> started) {
        call = started;
        if (manual) {
            started.disableAutoRequestWithInitial(0);
        }
    }

    void request(int count) {
        started().request(count);
    }

    void cancel() {
        started().cancel("cancelled by the test", null);
    }

    private ClientCallStreamObserver<Q> started() {
        if (call == null) {
            throw new AssertionError("the call has not begun");
        }
        return call;
    }

    @Override
    public void onNext(A response) {
        responses.add(response);
    }

    @Override
    public void onError(Throwable thrown) {
        error = (StatusRuntimeException) thrown;
    }

    @Override
    public void onCompleted() {
        completed = true;
    }

    List<A> responses() {
        return responses;
    }

    boolean isClosed() {
        return completed || error != null;
    }

    boolean isCompleted() {
        return completed;
    }

    A response() {
        assertEquals(null, error);
        assertEquals(1, responses.size());
        assertTrue(completed);
        return responses.getFirst();
    }

    StatusRuntimeException error(Status.Code code, String reason) {
        if (error == null) {
            throw new AssertionError("no error, but " + responses);
        }
        assertEquals(code, error.getStatus().getCode(), error.getMessage());
        assertEquals(reason, error.getTrailers().get(GrpcErrors.REASON_TRAILER));
        return error;
    }
}
