package dev.balsa.chaos.simulated;

import dev.balsa.chaos.workload.TaskProcess;
import java.util.ArrayList;
import java.util.List;

/** Starts client processes with blocking tasks, and ends their threads. */
final class TaskProcesses {
    private final List<TaskProcess> started = new ArrayList<>();

    TaskProcess start(SimulatedClientContext context) {
        SimulatedClientProcess host = context.newProcess();
        var process = new TaskProcess(
                host, host::crash, line -> context.world().trace().record(host.host(), "mirror", 0, line));
        started.add(process);
        return process;
    }

    void killAll() {
        started.forEach(TaskProcess::kill);
        started.clear();
    }
}
