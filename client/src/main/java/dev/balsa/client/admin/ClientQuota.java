package dev.balsa.client.admin;

import java.util.OptionalLong;

/**
 * Limits the record bytes per second that a principal exchanges with each broker.
 *
 * @param principal {@code User:NAME}, or {@code User:*} for the rates of each principal that has none of its own
 * @param produceBytesPerSecond 1,024 to 2^40. In a change, 0 removes the rate, and empty keeps it.
 * @param fetchBytesPerSecond likewise
 */
public record ClientQuota(String principal, OptionalLong produceBytesPerSecond, OptionalLong fetchBytesPerSecond) {}
