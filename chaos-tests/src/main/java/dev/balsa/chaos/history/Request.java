package dev.balsa.chaos.history;

import com.google.gson.annotations.SerializedName;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A client request. Partitions are named {@code topic-number}. Lists and maps are not copied and must not be modified.
 */
public sealed interface Request {
    /** The transaction number of a request that is not part of a transaction. */
    long NO_TRANSACTION = -1;

    /** Returns the operation's name in the history format. */
    String function();

    /**
     * Sends records to one partition, in order.
     *
     * @param idempotent whether the producer guarantees ordering and no duplicates
     * @param values one per record, unique across the history
     * @param transaction a {@linkplain HistoryEvent.Began transaction}, or {@link #NO_TRANSACTION}
     */
    record Send(
            @SerializedName("k") String partition,
            AckLevel acks,
            @IfAbsent("false") boolean idempotent,
            @SerializedName("v") long[] values,
            @SerializedName("txn") @IfAbsent("-1") long transaction)
            implements Request {
        public Send(String partition, AckLevel acks, boolean idempotent, long[] values) {
            this(partition, acks, idempotent, values, NO_TRANSACTION);
        }

        @Override
        public String function() {
            return "send";
        }
    }

    /**
     * Polls the partitions assigned by the group, or assigned manually if the group is null.
     *
     * @param transaction the transaction whose writes depend on the result, or {@link #NO_TRANSACTION}
     */
    record Poll(
            @IfAbsent("null") @Nullable String group,
            @IfAbsent("false") boolean readCommitted,
            @SerializedName("txn") @IfAbsent("-1") long transaction)
            implements Request {
        public Poll(@Nullable String group) {
            this(group, false, NO_TRANSACTION);
        }

        @Override
        public String function() {
            return "poll";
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
            implements Request {
        @Override
        public String function() {
            return "commit";
        }
    }

    /**
     * Fetches a group's committed offsets.
     *
     * @param requireStable whether the request fails while a transaction has pending offsets
     */
    record Committed(String group, @IfAbsent("false") boolean requireStable) implements Request {
        public Committed(String group) {
            this(group, false);
        }

        @Override
        public String function() {
            return "committed";
        }
    }

    /** Fetches a group's assignment from its coordinator. */
    record Owners(String group) implements Request {
        @Override
        public String function() {
            return "owners";
        }
    }

    /** Fetches the offset after the last committed record. Linearizable. */
    record End(@SerializedName("k") String partition) implements Request {
        @Override
        public String function() {
            return "end";
        }
    }

    /** Fetches the last stable offset. Linearizable. */
    record Stable(@SerializedName("k") String partition) implements Request {
        @Override
        public String function() {
            return "stable";
        }
    }

    /** Takes over a transactional id, which fences its previous producers. */
    record InitTransactions(@SerializedName("id") String transactionalId) implements Request {
        @Override
        public String function() {
            return "init";
        }
    }

    /** Adds an offset commit to a transaction. */
    record SendOffsets(@SerializedName("txn") long transaction, String group, Map<String, Long> offsets)
            implements Request {
        @Override
        public String function() {
            return "send-offsets";
        }
    }

    /** Commits or aborts a transaction. Succeeds only if the transaction has the requested outcome. */
    record EndTransaction(@SerializedName("txn") long transaction, boolean commit) implements Request {
        @Override
        public String function() {
            return "end-txn";
        }
    }

    /** Sets a register, such as a topic option. Values are unique per register. */
    record Write(String register, @SerializedName("v") long value) implements Request {
        @Override
        public String function() {
            return "write";
        }
    }

    record Read(String register) implements Request {
        @Override
        public String function() {
            return "read";
        }
    }

    /** Any other call that changes the cluster. Only its effects on other operations are checked. */
    record Admin(@IfAbsent("''") String what) implements Request {
        @Override
        public String function() {
            return "admin";
        }
    }

    /** One member's partitions, as reported by the coordinator. */
    record Ownership(String member, List<String> partitions) {}
}
