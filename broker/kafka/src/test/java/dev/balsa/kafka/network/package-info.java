/** Tests of connections and framing. */
@NullMarked
package dev.balsa.kafka.network;

import org.jspecify.annotations.NullMarked;
