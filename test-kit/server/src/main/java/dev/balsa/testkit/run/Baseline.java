package dev.balsa.testkit.run;

import dev.balsa.broker.api.intercept.InterceptedRequest.Operation;
import dev.balsa.testkit.verdict.Outputs;
import java.time.Duration;
import java.util.Map;
import java.util.Set;

/**
 * What the run without faults has shown about the program.
 *
 * @param sent the operations that it has sent with success
 * @param counts how many of each it sends while a fault can strike
 * @param reportsProcessed whether it lists the records that it has processed; if a later run lists none, that is empty
 * @param reportsSent likewise for the records that it has written
 * @param leavesBacklog whether a job ends while records wait, which then says nothing under a fault either
 * @param startup the time that a service took to ask for its input
 * @param longestPause the longest time for which a service made no progress
 */
record Baseline(
        Set<Operation> sent,
        Map<Operation, Integer> counts,
        boolean reportsProcessed,
        boolean reportsSent,
        boolean leavesBacklog,
        Outputs outputs,
        Duration startup,
        Duration duration,
        Duration longestPause) {}
