package dev.balsa.chaos.command;

import dev.balsa.chaos.remote.FaultApi;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import java.util.List;
import java.util.stream.Collectors;

/** Maps fault injection errors to command failures. */
final class FaultFailures {
    private FaultFailures() {}

    /** @param failures at least one */
    static CommandFailure failure(List<FaultApi.FaultApiException> failures) {
        boolean isOff = failures.stream().allMatch(FaultApi.FaultApiException::isOff);
        return new CommandFailure(
                isOff ? ExitCode.CONFLICT : ExitCode.UNAVAILABLE,
                failures.stream()
                        .map(failure -> String.valueOf(failure.getMessage()))
                        .collect(Collectors.joining("; ")),
                isOff ? "balsa up --config fault.injection.enable=true" : "balsa cluster status");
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
