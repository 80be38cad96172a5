/** Verifies a cluster's stored data against its acknowledgements, without injecting faults or sending records. */
@NullMarked
package dev.balsa.chaos.verify;

import org.jspecify.annotations.NullMarked;
