/** Certificates, keys and TLS contexts for clients and brokers. The cryptography is that of the JDK and BoringSSL. */
@NullMarked
package dev.balsa.common.tls;

import org.jspecify.annotations.NullMarked;
