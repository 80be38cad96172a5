package dev.balsa.chaos.history;

import com.google.gson.annotations.SerializedName;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A client request. Partitions are named {@code topic-number}. Lists and maps are not copied and must not be modified.
 */
public sealed interface Request {
    /** Returns the operation's name in the history format. */
    String function();

    /**
     * Sends records to one partition, in order.
     *
     * @param idempotent whether the producer guarantees ordering and no duplicates
     * @param values one per record, unique across the history
     */
    record Send(
            @SerializedName("k") String partition,
            AckLevel acks,
            @IfAbsent("false") boolean idempotent,
            @SerializedName("v") long[] values)
            implements Request {
        @Override
        public String function() {
            return "send";
        }
    }

    /** Polls the partitions assigned by the group, or assigned manually if the group is null. */
    record Poll(@IfAbsent("null") @Nullable String group) implements Request {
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

    /** Fetches a group's committed offsets. */
    record Committed(String group) implements Request {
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
