package dev.balsa.chaos.history;

import com.google.gson.annotations.SerializedName;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A client request. Partitions are named {@code topic-number}. Lists and maps are not copied and must not be modified.
 */
public sealed interface Request {
    /** The transaction number of a request that is not part of a transaction. */
    long NO_TRANSACTION = -1;

    /** Returns the operation's name in the history format. */
    default String function() {
        return Objects.requireNonNull(Signature.FUNCTIONS.get(getClass()));
    }

    /**
     * Sends records to one partition, in order.
     *
     * @param idempotent whether the producer guarantees ordering and no duplicates
     * @param values one per record, unique across the history
     * @param transaction a {@linkplain HistoryEvent.Began transaction}, or {@link #NO_TRANSACTION}
     * @param expectedEnd the offset that the first record must get, or -1 for any
     */
    record Send(
            @SerializedName("k") String partition,
            AckLevel acks,
            @IfAbsent("false") boolean idempotent,
            @SerializedName("v") long[] values,
            @SerializedName("txn") @IfAbsent("-1") long transaction,
            @IfAbsent("-1") long expectedEnd)
            implements Request {
        public static Send conditional(String partition, long[] values, long expectedEnd) {
            return new Send(partition, AckLevel.ALL, true, values, NO_TRANSACTION, expectedEnd);
        }

        public Send(String partition, AckLevel acks, boolean idempotent, long[] values, long transaction) {
            this(partition, acks, idempotent, values, transaction, -1);
        }

        public Send(String partition, AckLevel acks, boolean idempotent, long[] values) {
            this(partition, acks, idempotent, values, NO_TRANSACTION);
        }
    }

    /**
     * Polls the partitions assigned by the group, or assigned manually if the group is null.
     *
     * @param transaction the transaction whose writes depend on the result, or {@link #NO_TRANSACTION}
     * @param session the consumer reads from offset 0, and an empty batch says that the broker had nothing more for it
     */
    record Poll(
            @IfAbsent("null") @Nullable String group,
            @IfAbsent("false") boolean readCommitted,
            @SerializedName("txn") @IfAbsent("-1") long transaction,
            @IfAbsent("false") boolean session)
            implements Request {
        public Poll(@Nullable String group, boolean readCommitted, long transaction) {
            this(group, readCommitted, transaction, false);
        }

        public Poll(@Nullable String group) {
            this(group, false, NO_TRANSACTION);
        }
    }

    /**
     * Commits the next offsets to read.
     *
     * @param member empty if the group has no members
     * @param isReset whether the offsets may decrease
     */
    record Commit(
            String group,
            @IfAbsent("''") String member,
            Map<String, Long> offsets,
            @SerializedName("reset") @IfAbsent("false") boolean isReset)
            implements Request {}

    /**
     * Fetches a group's committed offsets.
     *
     * @param requireStable whether the request fails while a transaction has pending offsets
     */
    record Committed(String group, @IfAbsent("false") boolean requireStable) implements Request {
        public Committed(String group) {
            this(group, false);
        }
    }

    /** Fetches a group's assignment from its coordinator. */
    record Owners(String group) implements Request {}

    /** Fetches the offset after the last committed record. Linearizable. */
    record End(@SerializedName("k") String partition) implements Request {}

    /** Fetches the last stable offset. Linearizable. */
    record Stable(@SerializedName("k") String partition) implements Request {}

    /** Reads the high watermark with a {@code LEADER} fetch, which relies on the read lease. */
    record Watermark(@SerializedName("k") String partition) implements Request {}

    /** Takes over a transactional id, which fences its previous producers. */
    record InitTransactions(@SerializedName("id") String transactionalId) implements Request {}

    /** Adds an offset commit to a transaction. */
    record SendOffsets(@SerializedName("txn") long transaction, String group, Map<String, Long> offsets)
            implements Request {}

    /** Commits or aborts a transaction. Succeeds only if the transaction has the requested outcome. */
    record EndTransaction(@SerializedName("txn") long transaction, boolean commit) implements Request {}

    /** Sets a register, such as a topic option. Values are unique per register. */
    record Write(String register, @SerializedName("v") long value) implements Request {}

    record Read(String register) implements Request {}

    /** Any other call that changes the cluster. Only its effects on other operations are checked. */
    record Admin(@IfAbsent("''") String what) implements Request {}

    /** One member's partitions, as reported by the coordinator. */
    record Ownership(String member, List<String> partitions) {}
}
