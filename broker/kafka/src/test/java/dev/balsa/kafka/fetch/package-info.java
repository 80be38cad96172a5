/** Tests of the read requests. */
@NullMarked
package dev.balsa.kafka.fetch;

import org.jspecify.annotations.NullMarked;
