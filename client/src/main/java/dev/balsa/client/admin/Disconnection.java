package dev.balsa.client.admin;

import java.util.List;

/**
 * The result of {@link SecurityAdmin#closeConnections}.
 *
 * @param connections the connections that were closed
 * @param calls the open calls that were ended, on any listener
 * @param missingBrokers did not respond, and may still serve the clients
 */
public record Disconnection(int connections, int calls, List<Integer> missingBrokers) {
    public Disconnection {
        missingBrokers = List.copyOf(missingBrokers);
    }
}
