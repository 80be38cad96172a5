/**
 * Client workloads that run during fault injection. They record requests and responses, and leave checking to the
 * checkers.
 */
@NullMarked
package dev.balsa.chaos.workload;

import org.jspecify.annotations.NullMarked;
