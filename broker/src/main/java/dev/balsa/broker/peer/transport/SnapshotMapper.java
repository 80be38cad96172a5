package dev.balsa.broker.peer.transport;

import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.log.entry.AppendState;
import dev.balsa.proto.internal.v1.InstallSnapshot;
import dev.balsa.proto.internal.v1.InstallSnapshotResponse;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.message.RaftMessage;

/**
 * Converts InstallSnapshot messages and validates inbound snapshot metadata.
 */
final class SnapshotMapper {
    private static final int OVERHEAD_BYTES = 64;

    private SnapshotMapper() {}

    /** Returns an upper bound on the encoded size of the variable-length fields. */
    static long variableBytes(RaftMessage.InstallSnapshot install) {
        SnapshotMetadata snapshot = install.chunk().metadata();
        return (long) OVERHEAD_BYTES
                + snapshot.configuration().encode().length
                + snapshot.context().length
                + install.chunk().bytes().length;
    }

    static InstallSnapshot wire(RaftMessage.InstallSnapshot install) {
        SnapshotChunk chunk = install.chunk();
        SnapshotMetadata snapshot = chunk.metadata();
        return InstallSnapshot.newBuilder()
                .setTerm(install.term())
                .setSession(install.session())
                .setLastIncludedIndex(snapshot.id().index())
                .setLastIncludedTerm(snapshot.id().term())
                .setConfigurationIndex(snapshot.configurationIndex())
                .setConfiguration(
                        UnsafeByteOperations.unsafeWrap(snapshot.configuration().encode()))
                .setDetail(UnsafeByteOperations.unsafeWrap(snapshot.context()))
                .setPosition(chunk.position())
                // Chunks are immutable, so no copy is needed.
                .setChunk(UnsafeByteOperations.unsafeWrap(chunk.bytes()))
                .setLast(chunk.isLast())
                .build();
    }

    static RaftMessage message(InstallSnapshot wire) throws MalformedFrameException {
        try {
            SnapshotMetadata snapshot = new SnapshotMetadata(
                    new EntryId(wire.getLastIncludedIndex(), wire.getLastIncludedTerm()),
                    wire.getConfigurationIndex(),
                    Configuration.decode(wire.getConfiguration().asReadOnlyByteBuffer()),
                    wire.getDetail().toByteArray());
            // Validate the append state now, since a future leader derives its next entry from it.
            AppendState.after(snapshot);
            SnapshotChunk chunk = new SnapshotChunk(
                    snapshot, wire.getPosition(), wire.getChunk().toByteArray(), wire.getLast());
            return new RaftMessage.InstallSnapshot(wire.getTerm(), wire.getSession(), chunk);
        } catch (IllegalArgumentException e) {
            throw new MalformedFrameException(
                    "the snapshot at index " + wire.getLastIncludedIndex() + " is malformed", e);
        }
    }

    static InstallSnapshotResponse wire(RaftMessage.SnapshotProgress progress) {
        return InstallSnapshotResponse.newBuilder()
                .setTerm(progress.term())
                .setSession(progress.session())
                .setPosition(progress.position())
                .build();
    }

    static RaftMessage message(InstallSnapshotResponse wire) {
        return new RaftMessage.SnapshotProgress(wire.getTerm(), wire.getSession(), wire.getPosition());
    }
}
