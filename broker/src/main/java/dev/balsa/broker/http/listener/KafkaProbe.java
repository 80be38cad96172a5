package dev.balsa.broker.http.listener;

import java.io.IOException;
import java.net.Socket;
import javax.security.sasl.SaslException;

/**
 * The few requests with which {@code balsa doctor} tests a Kafka listener. Found with {@link java.util.ServiceLoader}.
 * Thread-safe. The methods block for as long as the socket's timeout allows, and leave the socket open.
 */
public interface KafkaProbe {

    /** @throws IOException unless the other side responds as a Kafka listener does */
    void greet(Socket socket) throws IOException;

    /**
     * Runs a SASL exchange.
     *
     * @param authorization the {@code Basic} or {@code Bearer} credentials, as a gRPC client sends them
     * @throws SaslException if the broker does not offer the mechanism, or rejects the credentials
     */
    void logIn(Socket socket, String mechanism, String authorization) throws IOException;

    /** @throws IOException also if the broker requires a login, since it then closes the connection */
    ListenerView describe(Socket socket) throws IOException;
}
