package dev.balsa.bench.network;

import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.Runner;
import dev.balsa.bench.runner.Scenario;
import dev.balsa.bench.runner.Trial;
import dev.balsa.chaos.net.Impairment;
import dev.balsa.chaos.net.Undo;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** See docs/reference/benchmark-method.md. */
@Command(
        name = "client-networks",
        description = "Every client in every role on a narrow link, on a long link, and under faults. Needs root.")
public final class ClientNetworks extends Scenario {
    private static final int NETWORK = 48;
    private static final int NARROW_KILOBITS_PER_SECOND = 2_000;
    private static final int ROUND_TRIP_MS = 80;

    /** Unacknowledged records per partition: 24 MB in all, which fit every producer's default buffer. */
    private static final int WINDOW = 2_000;

    enum Section {
        NARROW,
        LONG,
        RESUME
    }

    @Option(names = "--sections", split = ",", paramLabel = "NAME", description = "What to measure.")
    private List<Section> sections = List.of(Section.values());

    @Option(names = "--clients", split = ",", paramLabel = "NAME", description = "The names of conformance drivers.")
    private List<String> clients = List.of("java", "python", "asyncio", "typescript");

    @Option(names = "--roles", split = ",", paramLabel = "NAME", description = "The roles in narrow and long.")
    private List<Role> roles = List.of(Role.values());

    @Option(
            names = "--faults",
            split = ",",
            paramLabel = "NAME",
            description = "The faults in resume, of: ${COMPLETION-CANDIDATES}.")
    private List<ClientFault> faults = List.of(
            ClientFault.RESET,
            ClientFault.FORGET_CONNECTIONS,
            ClientFault.CUT,
            ClientFault.ISOLATE,
            ClientFault.CLIENT_CUT,
            ClientFault.PAUSE);

    public ClientNetworks() {
        super(/* defaultRounds= */ 1);
    }

    @Override
    protected void run(Runner runner) throws IOException {
        Path drivers = Path.of(System.getProperty("balsa.drivers"));
        List<String> known = ClientLab.clients(drivers);
        require(known.containsAll(clients), "--clients takes " + known);
        runner.alternate("", List.of("clients"), trial -> {
            try (ClientLab lab = ClientLab.start(drivers, clients, trial.directory(), NETWORK)) {
                for (Section section : sections) {
                    switch (section) {
                        case NARROW -> narrowLink(trial, lab);
                        case LONG -> longLink(trial, lab);
                        case RESUME -> resume(trial, lab);
                    }
                }
            }
        });
    }

    /** The links are the bottleneck, so all clients run at once. */
    private void narrowLink(Trial trial, ClientLab lab) throws IOException {
        int endOffset = trial.scaled(WINDOW);
        String backlog = writeBacklog(lab, endOffset);
        List<Undo> undo = new ArrayList<>();
        Map<LoadProcess, CompletableFuture<Double>> rates = new LinkedHashMap<>();
        try (var threads = Executors.newCachedThreadPool()) {
            for (String client : clients) {
                for (Role role : roles) {
                    LoadProcess.Spec spec = lab.prepare(client, role, backlog);
                    undo.add(lab.network().narrow(List.of(spec.host()), NARROW_KILOBITS_PER_SECOND));
                    LoadProcess load = lab.launch(spec);
                    awaitReady(load);
                    rates.put(
                            load,
                            CompletableFuture.supplyAsync(() -> drive(load, endOffset, trial.seconds(60)), threads));
                }
            }
        }
        Undo.all(undo).undo();
        rates.forEach((load, rate) -> trial.of(
                        "Share of a 2 Mbit/s link (target: at least 70 %)",
                        load.spec().client())
                .add(load.spec().role() + ", %", 100 * rate.join() * 8 / (NARROW_KILOBITS_PER_SECOND * 1e3)));
    }

    private void longLink(Trial trial, ClientLab lab) throws IOException {
        int endOffset = trial.scaled(25_000);
        String backlog = writeBacklog(lab, endOffset);
        for (Role role : roles) {
            for (String client : ClientLab.withFirst(ClientLab.KAFKA, clients)) {
                LoadProcess.Spec spec = lab.prepare(client, role, backlog);
                Undo delay = lab.network().impair(List.of(spec.host()), Impairment.delay(ROUND_TRIP_MS / 2, 0));
                LoadProcess load = lab.launch(spec);
                if (role == Role.PRODUCER) {
                    load.sendUpTo(1);
                }
                // Kafka's consumers take seconds to join a group, which says nothing about their rate.
                Await.untilRemote(
                        "a record of " + load,
                        SteadyLoad.RECOVERY_TIMEOUT,
                        () -> load.progress().records() > 0);
                trial.of("Rate at a round trip of 80 ms (target: at least 1x Kafka's Java client)", client)
                        .add(role + ", MB/s", drive(load, endOffset, trial.seconds(15)) / 1e6);
                delay.undo();
                if (role == Role.PRODUCER) {
                    lab.admin().deleteTopic(spec.topic());
                }
            }
        }
        lab.admin().deleteTopic(backlog);
    }

    private void resume(Trial trial, ClientLab lab) throws IOException {
        try (SteadyLoad load =
                new SteadyLoad(lab, ClientLab.withFirst(ClientLab.JAVA, clients), /* intervalMs= */ 250)) {
            for (ClientFault fault : faults) {
                Map<LoadProcess, Double> gaps = new LinkedHashMap<>();
                Victims victims = new Victims(lab, load);
                do {
                    int victim = victims.next().broker();
                    load.clients().forEach(client -> client.progress().resetGaps());
                    Undo undo = fault.inject(lab, load.hosts(), victim);
                    trial.pause(3);
                    load.catchUp(trial.seconds(37)).forEach(problem -> trial.progress(fault + ": " + problem));
                    load.clients()
                            .forEach(each -> gaps.merge(each, each.progress().longestGapSeconds(), Math::max));
                    undo.undo();
                } while (!fault.hitsAllBrokers() && victims.hasNext());
                gaps.forEach((each, seconds) -> trial.of(
                                "Time to resume (target: at most 2x Java)",
                                each.spec().client())
                        .add(fault + ", " + each.spec().role() + ", s", seconds));
            }
            load.clients().forEach(ClientNetworks::requireCorrect);
        }
    }

    private static String writeBacklog(ClientLab lab, int endOffset) throws IOException {
        LoadProcess source = lab.launchSource();
        drive(source, endOffset, Await.TIMEOUT);
        return source.spec().topic();
    }

    private static void awaitReady(LoadProcess load) {
        Await.untilRemote("the start of " + load, SteadyLoad.RECOVERY_TIMEOUT, load.progress()::isReady);
    }

    /** Runs the program at full speed up to an offset or a time, stops it, and returns its bytes of values a second. */
    private static double drive(LoadProcess load, int endOffset, Duration limit) {
        try (load) {
            long startNanos = System.nanoTime();
            int before = load.progress().records();
            int records = before;
            while (records < endOffset * Progress.PARTITIONS && System.nanoTime() - startNanos < limit.toNanos()) {
                if (load.spec().role() == Role.PRODUCER) {
                    load.sendUpTo(Math.min(endOffset, records / Progress.PARTITIONS + WINDOW));
                }
                Await.pause(Duration.ofMillis(25));
                records = load.progress().records();
                requireCorrect(load);
            }
            return (double) (records - before) * Progress.VALUE_BYTES / Await.secondsSince(startNanos);
        }
    }

    private static void requireCorrect(LoadProcess load) {
        List<String> violations = load.progress().takeViolations();
        if (!violations.isEmpty()) {
            throw new IllegalStateException(load + ": " + violations);
        }
    }
}
