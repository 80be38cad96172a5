package dev.balsa.chaos.simulated;

import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.RawClient;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.proto.v1.AlterConfigsRequest;
import dev.balsa.proto.v1.ConfigResourceType;
import dev.balsa.proto.v1.ConfigServiceGrpc;

/**
 * Sets and resets a default retention of 1 ms on one broker. The other brokers disagree, so the topics that use the
 * default must lose nothing.
 */
final class DefaultsChanger extends RawClient {
    DefaultsChanger(ClientProcess process, WorkloadContext context) {
        super(process, context);
    }

    @Override
    public void act() {
        var request = AlterConfigsRequest.newBuilder()
                .setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER)
                .setName("1")
                .setReplace(true);
        if (process.random().chance(0.7)) {
            request.addChangesBuilder().setName("log.retention.ms").setValue("1");
        }
        call(ConfigServiceGrpc.getAlterConfigsMethod(), request.build(), _ -> endIteration(), _ -> endIteration());
    }
}
