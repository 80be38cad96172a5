package dev.balsa.chaos.lab;

import dev.balsa.cli.process.BrokerMain;

/** Runs a broker that exits with its parent process, so that a killed harness leaves no brokers running. */
public final class LabBrokerMain {
    private LabBrokerMain() {}

    /** @param arguments passed to {@link BrokerMain} */
    public static void main(String[] arguments) throws Exception {
        ProcessHandle.current().parent().ifPresent(harness -> {
            var _ = harness.onExit().thenRun(() -> Runtime.getRuntime().halt(1));
        });
        BrokerMain.main(arguments);
    }
}
