/** Tests of the workloads. */
@NullMarked
package dev.balsa.chaos.workload;

import org.jspecify.annotations.NullMarked;
