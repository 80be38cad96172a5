package dev.balsa.broker.http;

import java.util.List;

/**
 * The condition of one node, regardless of the rest of the cluster.
 *
 * @param live false if the node should be restarted
 * @param problems why it cannot serve clients; empty if it can
 */
public record NodeStatus(boolean live, List<String> problems) {
    public boolean isReady() {
        return problems.isEmpty();
    }
}
