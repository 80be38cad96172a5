package dev.balsa.broker.bootstrap;

import dev.balsa.proto.internal.v1.NodeState;
import java.io.IOException;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;

/** One phase of a node's conversation with its peers, driven by a {@link Prober}. */
public interface Discovery {
    /** The ways in which a probe fails. */
    enum ProbeFailure {
        /** The connection was rejected or lost, or led to the wrong node. */
        ERROR,
        /** There was no response in time. */
        TIMEOUT
    }

    /** Returns the nodes to probe, each with at least one host:port, in order of preference. */
    NavigableMap<Integer, List<String>> targets();

    /** Builds the next request for a node. */
    NodeState request(int nodeId);

    /** Returns the time after a successful probe of a node before which no other is needed. */
    default int minIntervalMs(int nodeId) {
        return 0;
    }

    /** Returns why the sender of a response is not the node that was addressed, although it has that node's id. */
    default Optional<String> checkSender(NodeState response) {
        return Optional.empty();
    }

    /** Processes the response of the node that was addressed. */
    void onResponse(NodeState request, NodeState response) throws IOException;

    /** Processes a probe that failed. */
    void onFailure(int nodeId, ProbeFailure failure);

    /** Processes a request and builds its response. */
    NodeState onRequest(NodeState request) throws IOException;
}
