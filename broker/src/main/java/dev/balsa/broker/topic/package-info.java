/**
 * Topic and partition names and topic options, with validation and escaping of untrusted input. Does not depend on
 * cluster metadata.
 */
@NullMarked
package dev.balsa.broker.topic;

import org.jspecify.annotations.NullMarked;
