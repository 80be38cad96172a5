/** Tests of share sessions. */
@NullMarked
package dev.balsa.kafka.share;

import org.jspecify.annotations.NullMarked;
