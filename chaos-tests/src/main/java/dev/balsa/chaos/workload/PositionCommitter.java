package dev.balsa.chaos.workload;

import dev.balsa.client.TopicPartition;

/** Commits end offsets, like a consumer without lag. Changes its group as {@link RawCommitter} does. */
final class PositionCommitter extends RawClient {
    private static final String INFIX = "-positions-";

    private int groups;

    PositionCommitter(ClientProcess process, WorkloadContext context) {
        super(process, context);
    }

    static boolean owns(String group) {
        return group.contains(INFIX);
    }

    @Override
    public void act() {
        TopicPartition partition = random.pick(context.partitions());
        RawOffsets offsets = new RawOffsets(this, context.group() + INFIX + process.number() + "-" + groups);
        fetchEndOffset(
                partition,
                end -> offsets.commit("", new RawOffsets.CommitAttempt("", 0, 0, partition, end), isOutcomeKnown -> {
                    groups += isOutcomeKnown ? 0 : 1;
                    endTurn();
                }),
                _ -> endTurn());
    }
}
