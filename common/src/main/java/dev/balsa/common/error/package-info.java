/** The error reasons that brokers and clients share. Uses no gRPC or protobuf types, so that every layer may use it. */
@NullMarked
package dev.balsa.common.error;

import org.jspecify.annotations.NullMarked;
