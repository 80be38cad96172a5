package dev.balsa.client.admin;

import java.util.List;

/**
 * A user that logs in with a password.
 *
 * @param mechanisms the SASL names of its credentials, such as {@code SCRAM-SHA-256}
 */
public record UserDescription(String name, List<String> mechanisms) {}
