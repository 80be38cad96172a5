/** Producer ids and transactions, in both versions of Kafka's transaction protocol (KIP-98 and KIP-890). */
@NullMarked
package dev.balsa.kafka.transaction;

import org.jspecify.annotations.NullMarked;
