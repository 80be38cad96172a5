package dev.balsa.cli.doctor;

import dev.balsa.broker.config.ListenerProtocol;
import dev.balsa.broker.http.listener.ListenerView;
import java.util.List;

/** The result for one address. */
sealed interface Diagnosis {

    Target target();

    record Passed(Target target, ListenerProtocol protocol, ListenerView view, List<String> warnings)
            implements Diagnosis {}

    record Failed(Target target, StepFailure failure) implements Diagnosis {}
}
