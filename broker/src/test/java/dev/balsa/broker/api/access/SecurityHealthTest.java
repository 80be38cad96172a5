package dev.balsa.broker.api.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.cluster.health.Problem;
import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.config.ConfigReader;
import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.security.CertificateAuthority;
import dev.balsa.broker.security.CertificateNames;
import dev.balsa.broker.security.ListenerCertificates;
import dev.balsa.broker.security.SecuritySettings;
import dev.balsa.broker.security.TlsStatus;
import dev.balsa.broker.security.access.Acl;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Quota;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.broker.security.access.SecurityImage;
import dev.balsa.broker.server.BrokerSettings;
import dev.balsa.common.tls.Pem;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SecurityHealthTest {
    private static final String PEERS =
            "peer.ssl.certificate.location=c peer.ssl.key.location=k peer.ssl.ca.location=a ";
    private static final String LOGINS = PEERS
            + "ssl.certificate.location=c ssl.key.location=k ssl.ca.location=a authentication.methods=certificate ";
    private static final String SECURE = LOGINS + "authorization.enable=true ";

    @Test
    void namesTheNextStepOfTheNodesThatAreBehind() throws Exception {
        assertEquals("", warnings(true, "", ""));
        assertWarns("[2], one at a time, with a peer certificate", PEERS + "peer.ssl.mode=accept", "");
        assertWarns("[1], one at a time, with a peer certificate", "authorization.enable=true");
        assertWarns("[1], one at a time, with peer.ssl.mode=prefer", PEERS + "peer.ssl.mode=accept", SECURE);
        assertWarns("peer.ssl.mode=require", SECURE + "peer.ssl.mode=prefer");
        assertWarns("all clients are anonymous", PEERS);
        assertWarns("listeners PLAINTEXT;", SECURE + "listeners=PLAINTEXT://localhost:1");
        assertWarns(
                "listeners SSL;", SECURE + "listeners=SSL://localhost:1 listener.name.ssl.ssl.client.auth=requested");
        assertEquals("", warnings(true, SECURE.replace("=certificate", "=certificate,anonymous")));
        assertWarns("listeners HTTP;", SECURE + "http.listener=localhost:1 http.plaintext.enable=true");
        assertWarns("authorization.log.only=true", LOGINS);
        assertWarns(
                "[2], one at a time, with authorization.enable=true", SECURE, SECURE + "authorization.log.only=true");
        assertEquals("", warnings(true, SECURE, SECURE));
    }

    @Test
    void namesNoStepWhileANodeIsSilent() throws Exception {
        assertTrue(warnings(false, PEERS + "peer.ssl.mode=accept").endsWith("only when all nodes respond"));
    }

    @Test
    void warnsOfOptionsThatDiffer() throws Exception {
        assertWarns("super.users differs", SECURE, SECURE + "super.users=User:a");
        assertWarns("ssl.client.auth of", SECURE, SECURE + "ssl.client.auth=required");
        assertWarns("rules of the listener GRPC differs", SECURE, SECURE + "ssl.principal.mapping.rules=DEFAULT");
        assertEquals("", warnings(true, SECURE + "super.users=User:a;User:b", SECURE + "super.users=User:b;User:a"));
    }

    @Test
    void warnsOfANodeThatTrustsOtherClients(@TempDir Path directory) throws Exception {
        SecurityHealth node = health(SECURE, new ArrayList<>());
        SortedMap<Integer, Map<String, String>> facts = new TreeMap<>();
        for (int id : List.of(1, 2)) {
            var ca = Pem.read(CertificateAuthority.openOrCreate(directory.resolve("ca" + id))
                            .certificateFile())
                    .certificates();
            var status = new TlsStatus("GRPC", new ListenerCertificates(ca, ca), Optional.empty());
            facts.put(id, new SecurityHealth(node.security(), node.access(), () -> List.of(status)).facts());
        }
        assertTrue(SecurityHealth.compare(facts, true).toString().contains("content of ssl.ca.location"));
    }

    @Test
    void aSubjectIsNoPrincipalUnlessTheRulesMakeItOne() throws Exception {
        String subject = "User:CN=billing,OU=Shop,O=Acme";
        List<String> problems = new ArrayList<>();
        CertificateNames names =
                health(SECURE + "super.users=" + subject, problems).security().certificateNames();
        assertTrue(problems.getFirst().contains("use User:billing,"), problems::toString);
        assertEquals("", warnings(true, SECURE + "ssl.principal.mapping.rules=DEFAULT super.users=" + subject));
        assertEquals("", warnings(true, SECURE + "super.users=User:billing;" + subject));

        SecurityImage none = MetadataImage.EMPTY.security();
        for (String principal : List.of(subject, "User:billing", "User:YQ==", "User:=\\", "User:OU=Shop")) {
            List<Acl> acls = List.of(Acl.allow(principal, AclOperation.READ, Resource.topic("orders")));
            List<Quota> quotas = List.of(new Quota(principal, 2_000, 0));
            assertEquals(
                    principal.equals(subject),
                    names.findMismatch(acls, List.of(), none).isPresent());
            assertEquals(
                    principal.equals(subject),
                    names.findMismatch(List.of(), quotas, none).isPresent());
        }
    }

    private static void assertWarns(String expected, String... nodes) throws Exception {
        String warnings = warnings(true, nodes);
        assertTrue(warnings.contains(expected), warnings);
    }

    private static String warnings(boolean isComplete, String... nodes) throws Exception {
        SortedMap<Integer, Map<String, String>> facts = new TreeMap<>();
        List<String> problems = new ArrayList<>();
        for (String options : nodes) {
            facts.put(facts.size() + 1, health(options, problems).facts());
        }
        assertEquals(List.of(), problems);
        return SecurityHealth.compare(facts, isComplete).stream()
                .map(Problem::message)
                .collect(Collectors.joining("\n"));
    }

    private static SecurityHealth health(String options, List<String> problems) throws Exception {
        BrokerConfig config = new ConfigReader(BrokerSettings.OPTIONS)
                .overrides(Stream.of(options.split(" "))
                        .filter(option -> !option.isEmpty())
                        .map(option -> option.split("=", 2))
                        .collect(Collectors.toMap(parts -> parts[0], parts -> parts[1])))
                .read();
        return new SecurityHealth(
                SecuritySettings.of(config, ListenerConfig.all(config, problems), problems),
                new AccessControl.Settings(Enforcement.of(config), Set.copyOf(config.get(BrokerKeys.SUPER_USERS))),
                List::of);
    }
}
