package dev.balsa.cli.log;

import dev.balsa.broker.queue.state.QueuePayload;
import dev.balsa.broker.tiering.TieredPayload;
import dev.balsa.log.entry.ControlKinds;
import dev.balsa.raft.log.EntryKind;
import java.util.Map;

/** Names the kinds of log entries, of which Raft knows only the codes. */
final class EntryKindNames {
    private static final Map<EntryKind, String> NAMES = Map.of(
            ControlKinds.ROLL,
            "ROLL",
            ControlKinds.LOG_START,
            "LOG_START",
            ControlKinds.MARKER,
            "MARKER",
            ControlKinds.COMPACT,
            "COMPACT",
            TieredPayload.KIND,
            "TIERED",
            QueuePayload.KIND,
            "QUEUE");

    private EntryKindNames() {}

    static String of(EntryKind kind) {
        return NAMES.getOrDefault(kind, kind.toString());
    }
}
