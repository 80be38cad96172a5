package dev.balsa.broker.security;

import java.util.Optional;

/**
 * The TLS files of one listener.
 *
 * @param reloadFailure why the files on disk are unusable, so that {@code inUse} stems from earlier ones
 */
public record TlsStatus(String listener, ListenerCertificates inUse, Optional<String> reloadFailure) {}
