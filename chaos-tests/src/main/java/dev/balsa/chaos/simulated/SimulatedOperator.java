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

/** Executes an {@code OperatorScript} on simulated machines. */
final class SimulatedOperator {
    /** Probability that a wiped or restored broker also crashes while it rejoins. */
    private static final double CRASH_PROBABILITY = 0.4;

    private final SimulatedWorld world;
    private final SimulatedSupervisor supervisor;
    private final SimulatedAdmin admin;
    private final Randomness random;

    SimulatedOperator(SimulatedWorld world, SimulatedSupervisor supervisor, SimulatedAdmin admin) {
        this.world = world;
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

    private void apply(Action action, int broker) {
        SimulatedMachine machine = supervisor.machine(broker);
        switch (action) {
            case KILL -> supervisor.stop(broker, SimulatedMachine::kill);
            case START -> supervisor.release(broker);
            case WIPE -> machine.wipe();
            case BACK_UP -> machine.backUp();
            case RESTORE -> machine.restore();
            case DELETE_STATE -> machine.deleteState();
        }
        if ((action == Action.WIPE || action == Action.RESTORE) && random.chance(CRASH_PROBABILITY)) {
            supervisor.crashDuringStartup(broker, random.between(1, OperatorPlan.BOOTSTRAP_STEPS));
        }
    }
}
