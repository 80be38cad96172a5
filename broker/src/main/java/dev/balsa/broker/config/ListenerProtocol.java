package dev.balsa.broker.config;

/** The protocol that the clients of a listener speak. Its name is also that of the listener of its simple option. */
public enum ListenerProtocol {
    GRPC,
    KAFKA
}
