package dev.balsa.chaos.simulated;

import dev.balsa.chaos.plan.Misconfiguration;
import dev.balsa.chaos.plan.OperatorPlan;
import dev.balsa.chaos.plan.OperatorScript.Action;
import dev.balsa.chaos.plan.OperatorScript.AwaitHealth;
import dev.balsa.chaos.plan.OperatorScript.Configure;
import dev.balsa.chaos.plan.OperatorScript.OnBroker;
import dev.balsa.chaos.plan.OperatorScript.Recover;
import dev.balsa.chaos.plan.OperatorScript.Sleep;
import dev.balsa.chaos.plan.OperatorScript.Step;
import dev.balsa.simulation.engine.Randomness;
import dev.balsa.simulation.engine.Trace;
import java.util.List;
import java.util.function.BiConsumer;

/** Executes an {@code OperatorScript} on simulated machines. */
final class SimulatedOperator {
    /** Probability that a wiped or restored broker also crashes while it rejoins. */
    private static final double CRASH_PROBABILITY = 0.4;

    private final SimulatedClientContext context;
    private final SimulatedWorld world;
    private final SimulatedSupervisor supervisor;
    private final SimulatedAdmin admin;
    private final Randomness random;

    SimulatedOperator(SimulatedClientContext context, SimulatedSupervisor supervisor, SimulatedAdmin admin) {
        this.context = context;
        this.world = context.world();
        this.supervisor = supervisor;
        this.admin = admin;
        this.random = world.random("operator");
    }

    /** Executes the steps in order, then runs {@code done}. */
    void execute(List<Step> steps, Runnable done) {
        if (steps.isEmpty()) {
            done.run();
            return;
        }
        Runnable next = () -> execute(steps.subList(1, steps.size()), done);
        world.trace().record(Trace.NO_NODE, "operator", steps.size(), steps.getFirst());
        switch (steps.getFirst()) {
            case OnBroker(Action action, int broker) -> {
                apply(action, broker);
                next.run();
            }
            case Configure(int broker, Misconfiguration mistake) -> {
                supervisor.machine(broker).configure(mistake);
                next.run();
            }
            case Sleep(long durationMs) -> world.queue().in(SimulatedRun.us(durationMs), next);
            case Recover() -> admin.recover(next);
            case AwaitHealth(boolean clearsQuarantine) -> admin.whenHealthy(clearsQuarantine, next);
        }
    }

    private void forEachLink(int broker, BiConsumer<Integer, Integer> action) {
        for (int other : context.brokers()) {
            if (other != broker) {
                action.accept(broker, other);
                action.accept(other, broker);
            }
        }
    }

    private void apply(Action action, int broker) {
        SimulatedMachine machine = supervisor.machine(broker);
        switch (action) {
            case KILL -> supervisor.stop(broker, SimulatedMachine::kill);
            case START -> supervisor.release(broker);
            case WIPE -> machine.wipe();
            case BACK_UP -> machine.backUp();
            case RESTORE -> machine.restore();
            case DELETE_STATE -> machine.deleteState();
            case CUT_OFF -> forEachLink(broker, context.network()::cut);
            case RECONNECT -> forEachLink(broker, context.network()::heal);
        }
        if ((action == Action.WIPE || action == Action.RESTORE) && random.chance(CRASH_PROBABILITY)) {
            supervisor.crashDuringStartup(broker, random.between(1, OperatorPlan.BOOTSTRAP_STEPS));
        }
    }
}
