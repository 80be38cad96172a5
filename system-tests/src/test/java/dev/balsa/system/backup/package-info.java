/** Backups and tiered storage on a real S3 server. */
@NullMarked
package dev.balsa.system.backup;

import org.jspecify.annotations.NullMarked;
