package dev.balsa.raft.runtime;

import dev.balsa.raft.core.Effects;
import java.util.List;

/** An in-flight write and the messages to send once it is durable. */
record PendingWrite(long ticket, HostedGroup group, long seq, List<Effects.Send> sendAfterPersist) {}
