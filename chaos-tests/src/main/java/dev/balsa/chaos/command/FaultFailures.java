package dev.balsa.chaos.command;

import dev.balsa.chaos.remote.FaultApi;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;

/** Maps fault injection errors to command failures. */
final class FaultFailures {
    private FaultFailures() {}

    static CommandFailure failure(FaultApi.FaultApiException exception) {
        return new CommandFailure(
                exception.isOff() ? ExitCode.CONFLICT : ExitCode.UNAVAILABLE,
                String.valueOf(exception.getMessage()),
                exception.isOff() ? "balsa up --config fault.injection.enable=true" : "balsa cluster status");
    }

    static void checkBroker(FaultApi api, int broker) {
        if (!api.brokers().contains(broker)) {
            throw new CommandFailure(
                    ExitCode.NOT_FOUND,
                    "there is no broker " + broker + "; there are " + api.brokers(),
                    "balsa cluster status");
        }
    }
}
