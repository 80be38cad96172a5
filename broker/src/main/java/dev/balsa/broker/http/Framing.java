package dev.balsa.broker.http;

import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The ways in which HTTP bodies carry the messages of a call. All but {@link #JSON_LINES} are Connect's. */
enum Framing {
    JSON("application/json"),
    PROTO("application/proto"),
    JSON_LINES("application/x-ndjson"),
    CONNECT_JSON("application/connect+json"),
    CONNECT_PROTO("application/connect+proto");

    final String responseType;

    Framing(String responseType) {
        this.responseType = responseType;
    }

    /** A browser sends none of the accepted types to another origin without a preflight. */
    static Optional<Framing> of(@Nullable String contentType, boolean isStream) {
        String type =
                Objects.requireNonNullElse(contentType, "").split(";", 2)[0].strip();
        return Arrays.stream(values())
                .filter(framing ->
                        framing.isStream() == isStream && framing.requestType().equalsIgnoreCase(type))
                .findFirst();
    }

    private String requestType() {
        return this == JSON_LINES ? JSON.responseType : responseType;
    }

    boolean isStream() {
        return this != JSON && this != PROTO;
    }

    boolean isJson() {
        return this != PROTO && this != CONNECT_PROTO;
    }

    /** Whether each message follows a byte of flags and its length. */
    boolean hasEnvelopes() {
        return this == CONNECT_JSON || this == CONNECT_PROTO;
    }
}
