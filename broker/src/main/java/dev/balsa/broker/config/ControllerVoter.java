package dev.balsa.broker.config;

import dev.balsa.common.net.Endpoint;
import dev.balsa.raft.ReplicaId;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * An initial controller of the cluster, stored in every data directory as {@code id@host:port:incarnation}.
 *
 * @param endpoint the address of its peer listener
 */
public record ControllerVoter(int brokerId, Endpoint endpoint, UUID incarnation) {
    /** @throws IllegalArgumentException if the text is malformed */
    static ControllerVoter parse(String text) {
        int at = text.indexOf('@');
        int colon = text.lastIndexOf(':');
        if (at < 1 || colon < at) {
            throw invalid(text, "expected id@host:port:incarnation");
        }
        try {
            int brokerId = Integer.parseInt(text.substring(0, at));
            Endpoint endpoint = Endpoint.parse(text.substring(at + 1, colon));
            UUID incarnation = UUID.fromString(text.substring(colon + 1));
            if (brokerId < 0 || endpoint.port() == 0) {
                throw invalid(text, "broker id and port must be positive");
            }
            return new ControllerVoter(brokerId, endpoint, incarnation);
        } catch (NumberFormatException e) {
            throw invalid(text, "the broker id is not a number");
        }
    }

    /** @throws IllegalArgumentException if the list is empty or has a malformed entry or duplicate id */
    public static List<ControllerVoter> parseAll(List<String> texts) {
        List<ControllerVoter> voters = new ArrayList<>();
        for (String text : texts) {
            ControllerVoter voter = parse(text);
            if (voters.stream().anyMatch(other -> other.brokerId() == voter.brokerId())) {
                throw invalid(text, "broker " + voter.brokerId() + " is listed twice");
            }
            voters.add(voter);
        }
        if (voters.isEmpty()) {
            throw new IllegalArgumentException("the data directory names no controllers: start with an empty one");
        }
        return List.copyOf(voters);
    }

    public ReplicaId replicaId() {
        return new ReplicaId(brokerId, incarnation);
    }

    /** The form that {@link #parse} reads. */
    @Override
    public String toString() {
        return brokerId + "@" + endpoint + ":" + incarnation;
    }

    private static IllegalArgumentException invalid(String text, String reason) {
        return new IllegalArgumentException("'" + text + "' is not a valid controller: " + reason);
    }
}
