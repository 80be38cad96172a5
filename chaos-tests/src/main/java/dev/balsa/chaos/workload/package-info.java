/**
 * Client workloads that run during fault injection. They record requests and responses, and leave checking to the
 * checkers. Subclasses of {@link dev.balsa.chaos.workload.RawClient} are event-driven and also run in the simulator;
 * the other clients exercise the blocking client library.
 */
@NullMarked
package dev.balsa.chaos.workload;

import org.jspecify.annotations.NullMarked;
