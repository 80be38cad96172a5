package dev.balsa.chaos.virtual;

import dev.balsa.chaos.history.AckLevel;
import java.util.ArrayList;
import java.util.List;

/** The clients of a simulated run. A crashed client is replaced by another of the same kind. */
final class VirtualWorkload {
    private static final long REPLACEMENT_DELAY_MS = 200;
    /**
     * At most the partition count, so that a rejoining member takes a partition from another, which then sends stale
     * commits.
     */
    private static final int MEMBERS = 2;

    private final VirtualClientContext context;
    private final List<VirtualClient> clients = new ArrayList<>();
    private int nextNumber = 1;
    private boolean isStopping;

    VirtualWorkload(VirtualClientContext context) {
        this.context = context;
    }

    int takeNumber() {
        return nextNumber++;
    }

    void start() {
        clients.add(new PlainSender(context, takeNumber(), AckLevel.ALL));
        clients.add(new PlainSender(context, takeNumber(), AckLevel.ALL));
        clients.add(new PlainSender(context, takeNumber(), AckLevel.LEADER));
        clients.add(new PlainSender(context, takeNumber(), AckLevel.NONE));
        for (int i = 0; i < context.partitions().size(); i++) {
            clients.add(new StormingSender(context, takeNumber()));
        }
        clients.add(new PartitionReader(context, takeNumber(), context.partitions()));
        clients.add(new PartitionReader(context, takeNumber(), context.partitions()));
        clients.add(new OffsetCommitter(context, takeNumber()));
        clients.add(new EndOffsetPoller(context, takeNumber()));
        for (int i = 0; i < MEMBERS; i++) {
            clients.add(new GroupMember(context, takeNumber()));
        }
        clients.add(new TopicChurner(context, takeNumber()));
        clients.forEach(VirtualClient::start);
    }

    /** Returns the host numbers of the current clients. */
    List<Integer> hosts() {
        return clients.stream().map(client -> client.process.host()).toList();
    }

    void crash(int pick) {
        int index = pick % clients.size();
        VirtualClient crashed = clients.get(index);
        crashed.crash();
        VirtualClient next = crashed.successor(takeNumber());
        clients.set(index, next);
        context.world().queue().in(VirtualRun.us(REPLACEMENT_DELAY_MS), () -> {
            if (!isStopping) {
                next.start();
            }
        });
    }

    /** Stops starting operations. In-flight operations run to completion. */
    void stop() {
        isStopping = true;
        clients.forEach(VirtualClient::stop);
    }
}
