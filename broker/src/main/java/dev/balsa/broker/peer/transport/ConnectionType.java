package dev.balsa.broker.peer.transport;

import org.jspecify.annotations.Nullable;

/** Separates control from data traffic, so that megabytes of entries never delay a vote or heartbeat. */
enum ConnectionType {
    CONTROL(0),
    DATA(1);

    private final int code;

    ConnectionType(int code) {
        this.code = code;
    }

    int code() {
        return code;
    }

    static @Nullable ConnectionType ofCode(int code) {
        for (ConnectionType kind : values()) {
            if (kind.code == code) {
                return kind;
            }
        }
        return null;
    }
}
