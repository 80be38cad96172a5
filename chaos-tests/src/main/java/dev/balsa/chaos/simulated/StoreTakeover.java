package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.proto.v1.AlterConfigsRequest;
import dev.balsa.proto.v1.ConfigResourceType;
import dev.balsa.proto.v1.GetClusterResponse;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The remedy that health names when a rollback has lost the cluster's latest ownership epoch of the object store. */
final class StoreTakeover {
    private static final Pattern COMMAND = Pattern.compile("balsa config alter --set (object.store.takeover)=(\\d+)");

    private StoreTakeover() {}

    /** Returns the request that a warning asks for. Without a rollback, no warning may ask for one. */
    static Optional<AlterConfigsRequest> askedFor(GetClusterResponse health, WorkloadContext context) {
        return health.getWarningsList().stream()
                .map(warning -> COMMAND.matcher(warning.getMessage()))
                .filter(Matcher::find)
                .findFirst()
                .filter(_ -> context.coverage()
                        .allows(Allowance.STORE_TAKEOVER, context.rollbacks().hasBegun()))
                .map(command -> {
                    var request =
                            AlterConfigsRequest.newBuilder().setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER);
                    request.addChangesBuilder().setName(command.group(1)).setValue(command.group(2));
                    return request.build();
                });
    }
}
