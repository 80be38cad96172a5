/** The runbook for a lost cluster, on real processes and a real S3 server. */
@NullMarked
package dev.balsa.system.disaster;

import org.jspecify.annotations.NullMarked;
