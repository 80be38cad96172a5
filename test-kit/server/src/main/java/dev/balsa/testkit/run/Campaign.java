package dev.balsa.testkit.run;

import dev.balsa.broker.api.intercept.InterceptedRequest.Operation;
import dev.balsa.testkit.control.TestKit;
import dev.balsa.testkit.json.Arguments;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Runs a program without faults, and then under each fault that concerns the requests which it has sent. */
public final class Campaign {
    static final String CONNECT =
            "make it use $KAFKA_BOOTSTRAP_SERVERS or $BALSA_BOOTSTRAP, or put {kafka} or {grpc} into its arguments";

    private final TestKit kit;
    private final Settings settings;
    private final Consumer<String> progress;

    /** @param progress receives messages for people while the campaign runs */
    public Campaign(TestKit kit, Settings settings, Consumer<String> progress) {
        this.kit = kit;
        this.settings = settings;
        this.progress = progress;
    }

    /** Returns the run without faults first. If that fails, it is the only one. */
    public List<Trial> run(List<Scenario> scenarios) throws IOException {
        progress.accept("running without faults, with seed " + settings.faults().seed());
        Run first = new Run(kit, settings, null, null, progress);
        List<Trial> trials = new ArrayList<>(List.of(first.execute("")));
        if (trials.getFirst().isFailed()) {
            return trials;
        }
        Baseline baseline = first.baseline();
        Optional<String> unreplicated = unreplicatedTopic();
        List<Strike.Plan> plans = new ArrayList<>();
        List<Trial> skipped = new ArrayList<>();
        for (Scenario scenario : scenarios) {
            whySkipped(scenario, baseline, unreplicated)
                    .ifPresentOrElse(
                            reason -> skipped.add(Trial.skipped(scenario, reason)),
                            () -> plans.addAll(plan(scenario, baseline)));
        }
        for (Strike.Plan plan : plans) {
            trials.add(run(plan, baseline));
            progress.accept("[" + (trials.size() - 1) + "/" + plans.size() + "] " + plan.name() + ": "
                    + trials.getLast().result().label());
        }
        trials.addAll(skipped);
        List<String> order = scenarios.stream().map(Scenario::label).toList();
        trials.sort(Comparator.comparingInt(trial -> order.indexOf(trial.fault())));
        return trials;
    }

    /** Explains why no fault can concern a program that has sent these operations. */
    static Optional<String> whyUntestable(Set<Operation> sent, Settings settings, List<String> clients) {
        if (Stream.of(Scenario.values())
                .anyMatch(each -> each != Scenario.SECOND_INSTANCE
                        && !each.operations(sent, settings.isService()).isEmpty())) {
            return Optional.empty();
        }
        String client = settings.faults().client();
        return Optional.of(
                client.isEmpty() || clients.isEmpty()
                        ? "the program neither wrote nor read records; " + CONNECT
                        : "client " + Arguments.quoted(client)
                                + " neither wrote nor read records; give --client one of " + clients);
    }

    /** Returns a topic that cannot bear the loss of a broker. */
    private Optional<String> unreplicatedTopic() {
        return kit.topics().names().stream()
                .flatMap(name -> kit.topics().describe(name).stream())
                .filter(found -> found.getTopic().getPartitions(0).getReplicasCount() < 3)
                .map(found -> found.getTopic().getName())
                .findFirst();
    }

    private Optional<String> whySkipped(Scenario scenario, Baseline baseline, Optional<String> unreplicated) {
        if (scenario.needsService() && !settings.isService()) {
            return Optional.of("needs --service");
        } else if (scenario.operations(baseline.sent(), settings.isService()).isEmpty()) {
            return Optional.of("the program sends no " + scenario.needs() + " request");
        } else if (scenario.needsMembers() && !baseline.sent().contains(Operation.JOIN)) {
            return Optional.of("the program sends no join request");
        } else if (scenario.needsCommits() && !baseline.sent().contains(Operation.COMMIT)) {
            return Optional.of("the program sends no commit request");
        } else if (scenario.crashesProgram() && !settings.faults().mayCrash()) {
            return Optional.of("needs --crash");
        }
        return unreplicated
                .filter(_ -> scenario.needsReplicas())
                .map(topic -> "topic " + Arguments.quoted(topic) + " has fewer than three replicas");
    }

    private List<Strike.Plan> plan(Scenario scenario, Baseline baseline) {
        List<Operation> operations = scenario.operations(baseline.sent(), settings.isService());
        return operations.stream()
                .map(operation -> {
                    int count = baseline.counts().getOrDefault(operation, 0);
                    int skip = scenario.skip(settings.faults().seed());
                    // A service gets the fault in the first half of its load, while it has a backlog.
                    int bound = Math.max(1, settings.isService() ? count / 2 : count);
                    String name = scenario.label() + (operations.size() > 1 ? "-" + Arguments.nameOf(operation) : "");
                    return new Strike.Plan(scenario, operation, skip % bound, name);
                })
                .toList();
    }

    /** The number of requests varies between runs, so a fault that came too late is tried at the first request. */
    private Trial run(Strike.Plan plan, Baseline baseline) throws IOException {
        Run run = new Run(kit, settings, baseline, plan, progress);
        Trial trial = run.execute(plan.at());
        boolean wasTooLate = trial.result() == Trial.Result.NOT_EXERCISED
                || (plan.scenario() == Scenario.PRODUCE_RETRIABLE && !trial.isFailed() && !run.hadLaterRequests());
        return wasTooLate && plan.skip() > 0
                ? new Run(kit, settings, baseline, plan.atFirstRequest(), progress).execute(plan.at() + ", else 1")
                : trial;
    }
}
