/**
 * Executes fault plans: resolves each fault's target, injects the fault, and heals it after its duration. Every step is
 * recorded in the history. This package must not depend on the workload's behavior.
 */
@NullMarked
package dev.balsa.chaos.nemesis;

import org.jspecify.annotations.NullMarked;
