package dev.balsa.client.consumer;

/**
 * A regular expression that the group coordinator matches against whole topic names (KIP-848).
 *
 * @param pattern in RE2 syntax, which has no backreferences or lookaround
 */
public record SubscriptionPattern(String pattern) {
    @Override
    public String toString() {
        return pattern;
    }
}
