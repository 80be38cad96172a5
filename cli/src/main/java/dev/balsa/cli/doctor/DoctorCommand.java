package dev.balsa.cli.doctor;

import com.google.gson.JsonObject;
import dev.balsa.broker.config.ListenerProtocol;
import dev.balsa.broker.http.listener.ListenerView;
import dev.balsa.cli.Connection;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Terminal;
import dev.balsa.client.admin.AdminOptions;
import dev.balsa.client.net.BootstrapServers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Diagnoses the connections of a client. */
@Command(
        name = "doctor",
        description = {
            "Checks that a client on this machine can connect to every broker.",
            "Tests DNS, TCP, TLS and the login for each address of the gRPC or Kafka listener at --bootstrap, and names the option to change.",
            "Exits with 0 if all work, with 5 if none accepts a connection, and otherwise with 10."
        },
        footer = {"", "Examples:", "  balsa doctor", "  balsa doctor -b host1:9392 --ca FILE --user alice"})
public final class DoctorCommand implements Callable<Integer> {

    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private Connection connection = new Connection();

    @Override
    public Integer call() throws IOException {
        Map<String, String> options = connection.options();
        List<String> bootstrap = BootstrapServers.checkAll(
                AdminOptions.BOOTSTRAP_SERVERS,
                List.of(options.getOrDefault(AdminOptions.BOOTSTRAP_SERVERS, "")
                        .strip()
                        .split("\\s*,\\s*", -1)));
        List<Diagnosis> results = new Doctor(ClientSettings.of(options, connection.timeoutMs())).examine(bootstrap);

        long failures =
                results.stream().filter(Diagnosis.Failed.class::isInstance).count();
        List<String> lines = new ArrayList<>();
        results.forEach(result -> lines.addAll(lines(result)));
        lines.add(failures == 0 ? "all addresses work" : failures + " of " + results.size() + " addresses failed");
        terminal.result(
                Json.of(
                        "ok",
                        failures == 0,
                        "addresses",
                        results.stream().map(DoctorCommand::json).toList()),
                lines);
        if (failures == 0) {
            return ExitCode.OK;
        }
        return results.stream().allMatch(DoctorCommand::isUnreachable) ? ExitCode.UNAVAILABLE : ExitCode.UNHEALTHY;
    }

    private static boolean isUnreachable(Diagnosis result) {
        return result instanceof Diagnosis.Failed failed
                && List.of(Step.DNS, Step.TCP).contains(failed.failure().step());
    }

    private static List<String> lines(Diagnosis result) {
        Target target = result.target();
        String subject = ((target.source() == null ? "bootstrap" : target.broker()) + " " + target.address()).strip();
        return switch (result) {
            case Diagnosis.Failed(Target _, StepFailure failure) ->
                List.of(
                        "FAILED  " + subject + ": " + failure.step() + ": " + failure.getMessage(),
                        "        try: " + failure.remedy());
            case Diagnosis.Passed passed ->
                Stream.concat(
                                Stream.of("ok      " + subject + (target.source() == null ? describe(passed) : "")),
                                passed.warnings().stream().map(warning -> "        warning: " + warning))
                        .toList();
        };
    }

    private static String describe(Diagnosis.Passed passed) {
        ListenerView view = passed.view();
        String broker = " of broker " + view.brokerId() + " in cluster " + view.clusterId();
        return passed.protocol() == ListenerProtocol.KAFKA
                ? ": Kafka listener" + broker
                : ": gRPC listener " + view.listener() + broker + ", as " + view.principal();
    }

    private static JsonObject json(Diagnosis result) {
        Target.Source source = result.target().source();
        return Json.object(
                Json.of(
                        "address",
                        result.target().address(),
                        "advertised_by",
                        source == null ? null : source.brokerId()),
                switch (result) {
                    case Diagnosis.Failed(Target _, StepFailure failure) ->
                        Json.of(
                                "ok",
                                false,
                                "step",
                                failure.step(),
                                "message",
                                failure.getMessage(),
                                "remedy",
                                failure.remedy());
                    case Diagnosis.Passed(
                            Target _,
                            ListenerProtocol protocol,
                            ListenerView view,
                            List<String> warnings) ->
                        Json.of(
                                "ok", true,
                                "protocol", protocol,
                                "cluster_id", view.clusterId(),
                                "broker_id", view.brokerId(),
                                "listener", view.listener(),
                                "principal", view.principal(),
                                "warnings", warnings);
                });
    }
}
