package dev.balsa.chaos.coverage;

import dev.balsa.broker.coverage.RareBranch;

/** Counts how often the brokers have run one of their rare branches. */
public record Reached(RareBranch branch) implements Counter {
    @Override
    public String name() {
        return branch.name();
    }
}
