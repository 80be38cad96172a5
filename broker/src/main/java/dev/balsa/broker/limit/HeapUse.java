package dev.balsa.broker.limit;

import java.util.Locale;

/**
 * The table that divides a broker's heap: one row for everything that clients can make grow. The guaranteed parts add
 * up to far less than the {@link HeapBudget#totalBytes total}. The maximums add up to more, and are reached by
 * borrowing what the other rows leave.
 */
public enum HeapUse {
    REPLICAS(Kind.STATE, 128, 2, "Partition replicas, at 10 KiB each"),
    METADATA(Kind.STATE, 128, 8, "Partitions, queues, ACLs, users, quotas and options of the whole cluster"),
    GROUPS(Kind.STATE, 64, 4, "Groups with members, and groups that are not saved yet"),
    TRANSACTIONS(Kind.STATE, 256, 8, "Unfinished transactions"),
    PRODUCERS(Kind.STATE, 256, 16, "Producers that are not saved yet"),
    ABORTED_TRANSACTIONS(Kind.STATE, 256, 16, "Aborted transactions whose records are retained"),
    REMOTE_SEGMENTS(Kind.STATE, 256, 16, "Lists of tiered segments"),
    QUEUE_STATE(Kind.STATE, 128, 16, "Unfinished records of queues, and their keys"),
    SHARE_SESSIONS(Kind.STATE, 512, 16, "Sessions of Kafka share consumers"),
    CONNECTIONS(Kind.STATE, 256, 8, "gRPC and Kafka connections"),
    HTTP(Kind.STATE, 128, 5, "HTTP connections, their calls, and buffers for JSON and compression"),

    STATE_CACHE(Kind.CACHE, 128, 9, "Idle producers, transactional ids and groups"),
    FETCH_SESSIONS(Kind.CACHE, 512, 32, "Fetch sessions"),
    REMOTE_CACHE(Kind.CACHE, 256, 16, "Tiered records"),
    ENTRY_CACHE(Kind.CACHE, 256, 32, "Recent log entries, up to 16 MiB per event loop"),
    CLEANER(Kind.CACHE, 256, 4, "The keys of a compaction pass"),

    PRODUCE(Kind.TRANSIT, 64, 16, 20, "Batches that await their response"),
    FETCH(Kind.TRANSIT, 64, 16, 20, "Fetched records that are not sent yet"),
    REQUESTS(Kind.TRANSIT, 64, 16, 20, "Other requests, and their responses"),
    LARGE_MESSAGES(Kind.TRANSIT, 1024, 3, "Large requests, batches and responses"),
    LISTINGS(Kind.TRANSIT, 128, 6, "What listings and descriptions load and build"),
    UNCOMMITTED(Kind.TRANSIT, 128, 16, 64, "Uncommitted batches on leaders"),
    LOG(Kind.TRANSIT, 128, 4, "Entries on their way to the journal and to segments"),
    QUEUE_RECORDS(Kind.TRANSIT, 256, 16, "Batches that queues cache, and dead letters in flight"),
    QUEUE_LARGE_RECORDS(Kind.TRANSIT, 1024, 3, "The same above 2 MiB each");

    /** Decides who goes first when the total runs short. */
    public enum Kind {
        /** Freed without an operator. May borrow all that is free. */
        TRANSIT(0),
        /** Stays until a client or an operator removes it, so it leaves room for requests. */
        STATE(1),
        /** Can be dropped or done without, so it shrinks before any state is rejected. */
        CACHE(2);

        final int tenthsLeftFree;

        Kind(int tenthsLeftFree) {
            this.tenthsLeftFree = tenthsLeftFree;
        }
    }

    private final Kind kind;
    final int guaranteedDivisor;
    final int maxDivisor;
    /** Raises the maximum on a small heap, where the largest regular request would not fit otherwise. */
    final int lowestMaxMib;

    private final String description;

    HeapUse(Kind kind, int guaranteedDivisor, int maxDivisor, String description) {
        this(kind, guaranteedDivisor, maxDivisor, 0, description);
    }

    HeapUse(Kind kind, int guaranteedDivisor, int maxDivisor, int lowestMaxMib, String description) {
        this.kind = kind;
        this.guaranteedDivisor = guaranteedDivisor;
        this.maxDivisor = maxDivisor;
        this.lowestMaxMib = lowestMaxMib;
        this.description = description;
    }

    public Kind kind() {
        return kind;
    }

    /** Describes the contents of the row, for the documentation. */
    public String description() {
        return description;
    }

    /** Returns the heap at which the row's maximum is {@code size}, in the same unit. For error messages. */
    public long heapFor(long size) {
        return size * maxDivisor;
    }

    /** The name in the documentation, such as {@code queue-state}. */
    public String id() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
