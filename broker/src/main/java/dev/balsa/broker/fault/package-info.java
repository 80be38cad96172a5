/**
 * Fault injection: the active faults and the wrappers that apply them to files, clock, messages and calls. Runs only
 * when enabled; only the broker wiring and the fault service may depend on it.
 */
@NullMarked
package dev.balsa.broker.fault;

import org.jspecify.annotations.NullMarked;
