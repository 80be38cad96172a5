/**
 * Starts, creates and deletes local replicas to match the metadata. Makes no placement decisions and deletes only on a
 * committed metadata change.
 */
@NullMarked
package dev.balsa.broker.lifecycle;

import org.jspecify.annotations.NullMarked;
