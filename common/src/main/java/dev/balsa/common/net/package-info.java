/** Networking shared by clients and brokers: addresses, channels, backoff and copy-avoiding marshalling. */
@NullMarked
package dev.balsa.common.net;

import org.jspecify.annotations.NullMarked;
