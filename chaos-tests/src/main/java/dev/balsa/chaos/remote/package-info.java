/**
 * Workloads and faults for an externally managed cluster. This package uses only the cluster's APIs and cleans up after
 * itself. It must not touch processes, disks or networks.
 */
@NullMarked
package dev.balsa.chaos.remote;

import org.jspecify.annotations.NullMarked;
