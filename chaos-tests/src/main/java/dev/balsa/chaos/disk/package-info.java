/**
 * Disk fault injection: loop-mounted file systems that can lose power, and probes for their support. Independent of
 * broker code.
 */
@NullMarked
package dev.balsa.chaos.disk;

import org.jspecify.annotations.NullMarked;
