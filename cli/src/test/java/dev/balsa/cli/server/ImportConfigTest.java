package dev.balsa.cli.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.config.ConfigException;
import dev.balsa.broker.config.ConfigReader;
import dev.balsa.broker.config.ConnectionKeys;
import dev.balsa.broker.config.ListenerKeys;
import dev.balsa.broker.server.BrokerSettings;
import dev.balsa.cli.Balsa;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ImportConfigTest {
    private static final String STANDALONE = """
        process.roles=broker,controller
        node.id=1
        controller.quorum.bootstrap.servers=localhost:9093
        listeners=PLAINTEXT://:9092,CONTROLLER://:9093
        advertised.listeners=PLAINTEXT://kafka.example:9092
        inter.broker.listener.name=PLAINTEXT
        controller.listener.names=CONTROLLER
        log.dirs=/var/lib/kafka
        num.io.threads=8
        max.connections=2147483647
        transaction.state.log.replication.factor=1
        log.retention.hours=24
        log.segment.bytes=1073741824
        vendor.license=s3cret
        """;

    @TempDir
    Path directory;

    private ConfigReader imported(String kafka, int exitCode) throws IOException {
        Path file = Files.writeString(directory.resolve("server.properties"), kafka);
        var out = new StringWriter();
        var err = new StringWriter();
        assertEquals(
                exitCode,
                Balsa.commandLine()
                        .setOut(new PrintWriter(out))
                        .setErr(new PrintWriter(err))
                        .execute("server", "import-config", file.toString()),
                err::toString);
        assertTrue(err.toString().contains("warning: left out vendor.license"), err::toString);
        assertFalse((out + " " + err).contains("s3cret"));
        kafka.lines()
                .forEach(line -> assertTrue(
                        out.toString()
                                .lines()
                                .anyMatch(comment -> comment.matches("# \\w+ " + line.split("=")[0] + "(:.*)?")),
                        line));
        return new ConfigReader(BrokerSettings.OPTIONS)
                .file(Files.writeString(directory.resolve("broker.properties"), out.toString()));
    }

    @Test
    void clientsKeepTheirAddressAndTopicsTheirDefaults() throws Exception {
        BrokerConfig config = imported(STANDALONE, 0).read();
        assertEquals("PLAINTEXT://kafka.example:9092", config.text(ListenerKeys.ADVERTISED));
        assertEquals("0.0.0.0:9492", config.text(BrokerKeys.LISTENER));
        assertEquals("localhost:9093", config.text(BrokerKeys.ADVERTISED_PEER_LISTENER));
        assertEquals(List.of("1@localhost:9093"), config.get(BrokerKeys.QUORUM_VOTERS));
        assertEquals(Map.of("log.retention.hours", "24", "log.segment.bytes", "1073741824"), config.topicDefaults());
        assertEquals(0, config.get(BrokerKeys.GROUP_TOPIC_REPLICATION_FACTOR));
        assertTrue(config.get(BrokerKeys.AUTO_CREATE_TOPICS_ENABLE));
    }

    @Test
    void everyClientListenerIsKeptWithItsOptions() throws Exception {
        BrokerConfig config = imported(STANDALONE + """
            listeners=PLAINTEXT://:9092,HOST://localhost:29092,CONTROLLER://:9093
            listener.security.protocol.map=PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT,CONTROLLER:PLAINTEXT
            listener.name.host.connections.max.idle.ms=5000
            listener.name.host.max.connections=100
            listener.name.host.num.network.threads=2
            listener.name.plaintext.max.connections=2147483647
            zookeeper.ssl.client.enable=true
            listener.name.controller.sasl.enabled.mechanisms=PLAIN
            """, 0).read();
        assertEquals("PLAINTEXT://:9092,HOST://localhost:29092", config.text(ListenerKeys.LISTENERS));
        assertEquals("100", config.explicit().get("listener.name.host.max.connections"));
        assertEquals("5000", config.forListener("HOST").text(ConnectionKeys.MAX_IDLE_MS));
    }

    @Test
    void aUrlWithCredentialsIsNotCopied() throws Exception {
        var _ = imported(STANDALONE + "jwt.jwks.url=https://host/keys?key=s3cret", 1);
    }

    @Test
    void theIdOfKafkasClusterDoesNotPreventANewOne() throws Exception {
        ConfigReader reader = imported(STANDALONE + "cluster.id=MkU3OEVBNTcwNTJENDM2Qk", 0);
        assertEquals("", reader.read().text(BrokerKeys.CLUSTER_ID));
    }

    @Test
    void aControllerThatJoinsAnotherOnItsHostDoesNotTakeItsAddress() throws Exception {
        ConfigReader reader = imported(STANDALONE + "listeners=PLAINTEXT://:9094,CONTROLLER://:9095", 1);
        assertEquals("ID@HOST:PORT", reader.read().text(BrokerKeys.QUORUM_VOTERS));

        var err = new StringWriter();
        String file = directory.resolve("broker.properties").toString();
        int exitCode = Balsa.commandLine()
                .setOut(new PrintWriter(new StringWriter()))
                .setErr(new PrintWriter(err))
                .execute("server", "check-config", "--config", file);
        assertEquals(2, exitCode);
        assertTrue(err.toString().contains("is not id@host:port"), err::toString);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "listener.security.protocol.map=PLAINTEXT:SASL_SSL,CONTROLLER:PLAINTEXT",
                "listener.name.external.plain.sasl.jaas.config=password=s3cret",
                "listener.name.plaintext.max.connection.creation.rate=10",
                "listener.name.plaintext.scram-sha-256.connections.max.reauth.ms=1000",
                "listener.name.plaintext.message.max.bytes=1000",
                "listener.name.plaintext.vendor.option=s3cret",
                "listener.name.controller.max.connections=10",
                "sasl.vendor.option=s3cret",
                "sasl.oauthbearer.jwks.endpoint.url=https://a:s3cret@host/keys?key=s3cret",
                "listeners=PLAINTEXT://a:s3cret@host:9092",
                "min.insync.replicas=3",
                "listeners=9092"
            })
    void aBrokerDoesNotStartWithAnUnresolvedLine(String line) throws IOException {
        assertThrows(ConfigException.class, imported(STANDALONE + line, 1)::read);
    }
}
