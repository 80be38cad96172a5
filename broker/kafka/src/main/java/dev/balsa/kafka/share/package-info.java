/** ShareFetch and ShareAcknowledge, with which share consumers receive and acknowledge records. */
@NullMarked
package dev.balsa.kafka.share;

import org.jspecify.annotations.NullMarked;
