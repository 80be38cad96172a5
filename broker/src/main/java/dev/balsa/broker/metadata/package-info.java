/**
 * The immutable image of brokers, topics and partitions that every broker builds from the metadata log, and the
 * validation of topic names and options. Also the types by which a transaction coordinator and its participants know
 * each other. Contains no controller logic, leadership state or networking.
 */
@NullMarked
package dev.balsa.broker.metadata;

import org.jspecify.annotations.NullMarked;
