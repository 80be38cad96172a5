package dev.balsa.junit;

import org.jspecify.annotations.Nullable;

/** The test cluster did not start, did not respond, or rejected a request. The message says why. */
public final class TestClusterException extends RuntimeException {
    static final String UNAVAILABLE = "unavailable";
    static final String NOT_FOUND = "not_found";

    private static final long serialVersionUID = 1L;

    private final String code;

    TestClusterException(String code, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.code = code;
    }

    static TestClusterException unavailable(String message, @Nullable Throwable cause) {
        return new TestClusterException(UNAVAILABLE, message, cause);
    }

    static TestClusterException interrupted(InterruptedException cause) {
        Thread.currentThread().interrupt();
        return unavailable("the thread was interrupted while it waited for the test cluster", cause);
    }

    /**
     * Returns the control API's {@code invalid_request}, {@code not_found}, {@code conflict} or {@code timeout}, or
     * {@code unavailable} if there was no response.
     */
    public String code() {
        return code;
    }
}
