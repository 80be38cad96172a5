/**
 * The time that dates and expires stored data. It comes from a majority of the cluster's clocks, so that one wrong
 * clock neither deletes nor misdates anything.
 */
@NullMarked
package dev.balsa.broker.replication.time;

import org.jspecify.annotations.NullMarked;
