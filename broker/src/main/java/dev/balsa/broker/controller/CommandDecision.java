package dev.balsa.broker.controller;

import dev.balsa.proto.internal.v1.MetadataRecord;
import java.util.List;

/** The records to append for a command, possibly none, and the result to return once they commit. */
record CommandDecision(List<MetadataRecord> records, CommandResult result) {
    CommandDecision {
        records = List.copyOf(records);
    }
}
