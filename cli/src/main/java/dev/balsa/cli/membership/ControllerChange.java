package dev.balsa.cli.membership;

import dev.balsa.cli.Json;
import dev.balsa.cli.Terminal;
import dev.balsa.cli.Waiting;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.MembershipDescription;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import picocli.CommandLine.Mixin;

/** Waits for a change of the controllers and reports its result. */
final class ControllerChange {

    @Mixin
    private Waiting waiting = new Waiting(MembershipView.STATUS_COMMAND);

    void await(BalsaAdmin admin, Terminal terminal) {
        BooleanSupplier isComplete = () -> {
            MembershipDescription status = admin.membership().describe(false);
            return status.controllers().equals(status.controllerVoters());
        };
        if (waiting.until(isComplete, () -> "waiting for the new controllers to catch up", terminal)) {
            List<Integer> controllers = admin.membership().describe(false).controllers();

            if (controllers.size() % 2 == 0) {
                terminal.progress("warning: " + controllers.size() + " controllers tolerate no more failures than "
                        + (controllers.size() - 1) + "; add or remove one");
            }
            String voters = admin.describeCluster().brokers().stream()
                    .filter(broker -> controllers.contains(broker.id()))
                    .map(broker -> broker.id() + "@" + broker.peerEndpoint())
                    .collect(Collectors.joining(","));
            terminal.result(
                    Json.of("complete", true, "controllers", controllers, "quorum_voters", voters),
                    "the controllers are brokers " + controllers,
                    "set this on every node, for its next start with an empty data directory:",
                    "controller.quorum.voters=" + voters);
        } else {
            terminal.result(Json.of("complete", false));
        }
    }
}
