/**
 * Converts between protobuf's binary and JSON encodings by descriptors. It builds neither messages nor JSON trees,
 * which can take a hundred times the memory of their encoding.
 */
@NullMarked
package dev.balsa.broker.http.json;

import org.jspecify.annotations.NullMarked;
