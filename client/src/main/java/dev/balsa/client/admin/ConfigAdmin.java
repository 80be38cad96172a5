package dev.balsa.client.admin;

import dev.balsa.proto.v1.AlterConfigsRequest;
import dev.balsa.proto.v1.ConfigResourceType;
import dev.balsa.proto.v1.ConfigServiceGrpc;
import dev.balsa.proto.v1.DescribeConfigsRequest;
import dev.balsa.proto.v1.OptionChange;
import io.grpc.MethodDescriptor;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/** Run-time options. Calls block, retry and fail like those of {@link BalsaAdmin}. Thread-safe. */
public final class ConfigAdmin {
    /** The owner of options. */
    public enum Scope {
        TOPIC,
        GROUP,
        /** Named by its id, or by an empty string for all brokers. */
        BROKER,
        /** The log levels of a broker, named by its id. */
        BROKER_LOGGER
    }

    private final BrokerCalls calls;

    ConfigAdmin(BrokerCalls calls) {
        this.calls = calls;
    }

    /** Returns the options ordered by name; for all brokers, only those that are set. Needs DESCRIBE_CONFIGS. */
    public List<OptionDescription> describe(Scope scope, String name) {
        var request = DescribeConfigsRequest.newBuilder()
                .setType(type(scope))
                .setName(name)
                .build();
        var method = ConfigServiceGrpc.getDescribeConfigsMethod();
        boolean isOfOneBroker = scope == Scope.BROKER_LOGGER || (scope == Scope.BROKER && !name.isEmpty());
        var response = isOfOneBroker ? callBroker(name, method, request) : calls.call(method, request);
        return response.getOptionsList().stream()
                .map(option -> new OptionDescription(
                        option.getName(),
                        option.getValue(),
                        option.getSource().name().replace("OPTION_SOURCE_", ""),
                        option.getReadOnly(),
                        option.getDocumentation()))
                .toList();
    }

    /**
     * Applies all changes or none. Needs ALTER_CONFIGS.
     *
     * @param reset the options that go back to their defaults
     */
    public void alter(Scope scope, String name, Map<String, String> set, Collection<String> reset) {
        var request = AlterConfigsRequest.newBuilder().setType(type(scope)).setName(name);
        set.forEach(
                (option, value) -> request.addChangesBuilder().setName(option).setValue(value));
        reset.forEach(option ->
                request.addChangesBuilder().setName(option).setOperation(OptionChange.Operation.OPERATION_DELETE));
        if (scope == Scope.BROKER_LOGGER) {
            callBroker(name, ConfigServiceGrpc.getAlterConfigsMethod(), request.build());
        } else {
            calls.call(ConfigServiceGrpc.getAlterConfigsMethod(), request.build());
        }
    }

    /** Any broker rejects the request for an unknown id. */
    private <Q, R> R callBroker(String id, MethodDescriptor<Q, R> method, Q request) {
        for (var broker : calls.describeBrokers()) {
            if (id.equals(Integer.toString(broker.getId()))) {
                return calls.callBroker(broker.getEndpoint(), method, request, brokerId -> request);
            }
        }
        return calls.call(method, request);
    }

    private static ConfigResourceType type(Scope scope) {
        return ConfigResourceType.valueOf("CONFIG_RESOURCE_TYPE_" + scope);
    }
}
