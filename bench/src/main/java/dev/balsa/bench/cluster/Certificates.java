package dev.balsa.bench.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The authority and certificates that {@code balsa up --secure} creates. Kafka gets the same ones, so that both systems
 * use the same keys, cipher, client authentication and principals.
 */
public final class Certificates {
    /** The cipher that Balsa negotiates. Kafka would choose the slower AES-256. */
    private static final String CIPHER = "TLS_AES_128_GCM_SHA256";

    private final Path directory;

    private Certificates(Path directory) {
        this.directory = directory;
    }

    /** Writes each key and its certificate into one file, as Kafka's PEM key store requires. */
    static Certificates of(Path directory) throws IOException {
        for (String name : List.of("admin", "broker")) {
            Files.writeString(
                    directory.resolve(name + ".keystore.pem"),
                    Files.readString(directory.resolve(name + ".key"))
                            + Files.readString(directory.resolve(name + ".pem")));
        }
        return new Certificates(directory);
    }

    /** Returns the options that connect a Balsa or Kafka client; in plaintext if there are no certificates. */
    static Map<String, String> clientOptions(String bootstrap, @Nullable Certificates certificates) {
        Map<String, String> options = new HashMap<>(Map.of("bootstrap.servers", bootstrap));
        if (certificates != null) {
            options.put("security.protocol", "SSL");
            options.putAll(certificates.stores("admin"));
        }
        return options;
    }

    /** Returns the options that give Kafka's listeners mutual TLS and authorization, each as {@code key=value}. */
    List<String> kafkaBrokerOptions() {
        List<String> options = new ArrayList<>(List.of(
                "listener.security.protocol.map=SSL:SSL,CONTROLLER:SSL",
                "inter.broker.listener.name=SSL",
                "ssl.client.auth=required",
                "ssl.cipher.suites=" + CIPHER,
                "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users=User:CN=admin;User:CN=balsa-broker"));
        stores("broker").forEach((key, value) -> options.add(key + "=" + value));
        return options;
    }

    private Map<String, String> stores(String name) {
        return Map.of(
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.location",
                directory.resolve("ca.pem").toString(),
                "ssl.keystore.type",
                "PEM",
                "ssl.keystore.location",
                directory.resolve(name + ".keystore.pem").toString());
    }
}
