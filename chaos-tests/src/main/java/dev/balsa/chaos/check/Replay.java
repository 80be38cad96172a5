package dev.balsa.chaos.check;

import dev.balsa.chaos.history.History;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryFormatException;
import dev.balsa.chaos.history.HistoryLine;
import java.io.IOException;
import java.util.List;

/** The second pass: delivers every line to every observer, pairing completions with their requests. */
final class Replay {
    private final List<? extends Observer> observers;
    private final StepCounter steps;
    private final Operations operations = new Operations();

    private Replay(List<? extends Observer> observers, StepCounter steps) {
        this.observers = observers;
        this.steps = steps;
    }

    static void run(History history, List<? extends Observer> observers, StepCounter steps) throws IOException {
        history.forEach(new Replay(observers, steps)::line);
    }

    private void line(HistoryLine line) throws HistoryFormatException {
        steps.add(observers.size());
        switch (line.event()) {
            case HistoryEvent.Invoked invoked -> {
                Operation operation = operations.invoked(line, invoked);
                observers.forEach(observer -> observer.onInvoked(line, operation));
            }
            case HistoryEvent.Succeeded ok -> {
                Operation operation = operations.completed(line, ok.process(), ok.operation(), ok.function());
                observers.forEach(observer -> observer.onSucceeded(line, operation, ok.response()));
            }
            case HistoryEvent.Rejected fail -> {
                Operation operation = operations.completed(line, fail.process(), fail.operation(), fail.function());
                observers.forEach(observer -> observer.onRejected(line, operation));
            }
            case HistoryEvent.Unknown info -> {
                Operation operation = operations.completed(line, info.process(), info.operation(), info.function());
                observers.forEach(observer -> observer.onUnknown(line, operation));
            }
            default -> observers.forEach(observer -> observer.onEvent(line, line.event()));
        }
    }
}
