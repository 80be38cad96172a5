package dev.balsa.client.admin;

import java.util.List;

/**
 * The clients that the brokers have seen since they started.
 *
 * @param clients at most 1,000, the most recently seen first
 * @param truncated whether clients were omitted
 * @param missingBrokers the brokers that did not respond, and whose clients are therefore missing
 */
public record ClientListing(List<Client> clients, boolean truncated, List<Integer> missingBrokers) {
    /**
     * The connections to one listener that agree in IP address, principal and client id.
     *
     * @param connections open ones, to all brokers; always 0 for HTTP
     * @param idleMs the time since its last connection closed, or since its last HTTP request; 0 while it is connected
     */
    public record Client(
            String listener, String host, String principal, String clientId, int connections, long idleMs) {}
}
