package dev.balsa.raft.runtime;

import dev.balsa.raft.core.ChangeRejectReason;
import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.RaftCore;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.core.TransferFailure;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The callbacks of a group's pending reads, leadership transfers and membership changes. The core bounds their number.
 * Each completes exactly once, even if the replica halts or stops.
 */
final class PendingCalls {
    private record Change(ChangeCallback callback, long index, int term) {}

    private final Map<Long, ReadCallback> reads = new LinkedHashMap<>();
    private final Map<Long, TransferCallback> transfers = new LinkedHashMap<>();
    private final Map<Long, ChangeCallback> requested = new LinkedHashMap<>();
    private final List<Change> appended = new ArrayList<>();
    private long lastToken;

    long add(ReadCallback callback) {
        reads.put(++lastToken, callback);
        return lastToken;
    }

    long add(TransferCallback callback) {
        transfers.put(++lastToken, callback);
        return lastToken;
    }

    long add(ChangeCallback callback) {
        requested.put(++lastToken, callback);
        return lastToken;
    }

    /** Completes the matching callback, except that an appended change waits for its commit. */
    void onResult(Effects.Result result) {
        switch (result) {
            case Effects.Result.Proposed _, Effects.Result.Rejected _ -> {}
            case Effects.Result.ReadReady(long token, long index) -> {
                ReadCallback read = reads.remove(token);
                if (read != null) {
                    read.onReady(index);
                }
            }
            case Effects.Result.ReadFailed failed -> {
                ReadCallback read = reads.remove(failed.token());
                if (read != null) {
                    read.onFailed(failed.reason());
                }
            }
            case Effects.Result.Transferred(long token, int term) -> {
                TransferCallback transfer = transfers.remove(token);
                if (transfer != null) {
                    transfer.onTransferred(term);
                }
            }
            case Effects.Result.TransferFailed(long token, TransferFailure reason) -> {
                TransferCallback transfer = transfers.remove(token);
                if (transfer != null) {
                    transfer.onFailed(reason);
                }
            }
            case Effects.Result.ChangeAppended(long token, long index, int term) -> {
                ChangeCallback change = requested.remove(token);
                if (change != null) {
                    appended.add(new Change(change, index, term));
                }
            }
            case Effects.Result.ChangeRejected(long token, ChangeRejectReason reason) -> {
                ChangeCallback change = requested.remove(token);
                if (change != null) {
                    change.onRejected(reason);
                }
            }
        }
    }

    boolean hasAppendedChanges() {
        return !appended.isEmpty();
    }

    /** Completes the changes that have committed or whose leader has stepped down. */
    void checkChanges(RaftCore core) {
        RaftStatus status = core.status();
        for (Change change : List.copyOf(appended)) {
            if (core.isCommitted(change.index, change.term)) {
                appended.remove(change);
                change.callback.onCommitted(change.index);
            } else if (status.role() != Role.LEADER || status.term() != change.term) {
                appended.remove(change);
                change.callback.onUnknownOutcome();
            }
        }
    }

    /** Fails all calls because the replica has halted or is stopping. */
    void failAll() {
        List<ReadCallback> allReads = List.copyOf(reads.values());
        List<TransferCallback> allTransfers = List.copyOf(transfers.values());
        List<ChangeCallback> allRequested = List.copyOf(requested.values());
        List<Change> allAppended = List.copyOf(appended);
        reads.clear();
        transfers.clear();
        requested.clear();
        appended.clear();
        allReads.forEach(read -> read.onFailed(RejectReason.HALTED));
        allTransfers.forEach(transfer -> transfer.onFailed(TransferFailure.HALTED));
        // Whether the core appended before it halted is not known here.
        allRequested.forEach(ChangeCallback::onUnknownOutcome);
        allAppended.forEach(change -> change.callback.onUnknownOutcome());
    }
}
