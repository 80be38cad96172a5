package dev.balsa.broker.peer.transport;

import java.util.Arrays;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The types of frames, whose layout is given in {@code docs/reference/peer-protocol.md}. */
enum FrameType {
    HELLO(1),
    CLOSE(2),
    DETOUR(3),
    KEEP_ALIVE(4),
    ANNOUNCEMENT(5),
    ENTRY(6),
    PRE_VOTE_REQUEST(16),
    PRE_VOTE_RESPONSE(17),
    REQUEST_VOTE(18),
    VOTE_RESPONSE(19),
    APPEND_ENTRIES(20),
    APPEND_ACCEPTED(21),
    APPEND_REJECTED(22),
    HEARTBEAT(23),
    HEARTBEAT_RESPONSE(24),
    TIMEOUT_NOW(25),
    INSTALL_SNAPSHOT(26),
    SNAPSHOT_PROGRESS(27),
    OBSERVER_HELLO(28),
    LEADER_HINT(29),
    JOIN_SESSION(30),
    JOIN_SESSION_RESPONSE(31),
    WAKE(32),
    WAKE_ACK(33),
    PING(34),
    PONG(35);

    /** The length of the body, and the type with its flags. */
    static final int HEADER_BYTES = Integer.BYTES + 1;

    /** The bits of the type byte that are not flags. */
    static final int CODE_MASK = 0x3f;

    /** The limit for the body of a frame that cannot be {@linkplain #mayBeLarge large}. */
    static final int MAX_SMALL_BYTES = 16 << 10;

    private static final Map<Integer, FrameType> BY_CODE =
            Arrays.stream(values()).collect(Collectors.toUnmodifiableMap(FrameType::code, type -> type));

    private final int code;

    FrameType(int code) {
        this.code = code;
    }

    static @Nullable FrameType ofCode(int code) {
        return BY_CODE.get(code);
    }

    int code() {
        return code;
    }

    boolean isMessage() {
        return code >= PRE_VOTE_REQUEST.code;
    }

    boolean mayBeLarge() {
        return this == ENTRY || this == INSTALL_SNAPSHOT || this == PING;
    }

    boolean isAllowed(boolean isAfterHandshake) {
        return this == CLOSE || isAfterHandshake != (this == HELLO || this == DETOUR);
    }
}
