/**
 * The limits, leadership state and callback handling that the parts of a partition replica share.
 */
@NullMarked
package dev.balsa.broker.partition.common;

import org.jspecify.annotations.NullMarked;
