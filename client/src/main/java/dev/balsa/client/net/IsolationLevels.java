package dev.balsa.client.net;

import dev.balsa.proto.v1.IsolationLevel;

/** Converts isolation levels for requests. */
public final class IsolationLevels {
    private IsolationLevels() {}

    public static IsolationLevel toProto(dev.balsa.client.IsolationLevel level) {
        return switch (level) {
            case READ_UNCOMMITTED -> IsolationLevel.ISOLATION_LEVEL_READ_UNCOMMITTED;
            case READ_COMMITTED -> IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED;
        };
    }
}
