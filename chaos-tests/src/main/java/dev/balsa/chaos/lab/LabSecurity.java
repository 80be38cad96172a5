package dev.balsa.chaos.lab;

import dev.balsa.cli.local.LocalSecurity;
import dev.balsa.client.config.SecurityOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/**
 * The options that secure a cluster under test; all empty for plaintext.
 *
 * @param operator logs in with a certificate, which works whatever happens to the metadata
 * @param workload logs in with a password, as a user that is subject to ACLs
 */
record LabSecurity(Map<String, String> broker, Map<String, String> operator, Map<String, String> workload) {
    static final LabSecurity NONE = new LabSecurity(Map.of(), Map.of(), Map.of());

    private static final String USER = "workload";

    /** Creates the CA, the certificates and the password. */
    static LabSecurity create(Path home, List<String> hosts, String bootstrap) throws IOException {
        LocalSecurity files = new LocalSecurity(home);
        files.create(hosts, bootstrap);
        String password = Files.writeString(
                        home.resolve(USER + ".password"), UUID.randomUUID().toString())
                .toString();
        Map<String, String> broker = new LinkedHashMap<>(files.brokerOptions());
        broker.put("bootstrap.admin.user", USER);
        broker.put("bootstrap.admin.password.file", password);
        Map<String, String> operator = files.adminOptions();
        return new LabSecurity(
                broker,
                operator,
                Map.of(
                        SecurityOptions.SECURITY_PROTOCOL,
                        "SASL_SSL",
                        SecurityOptions.CA_LOCATION,
                        Objects.requireNonNull(operator.get(SecurityOptions.CA_LOCATION)),
                        SecurityOptions.USERNAME,
                        USER,
                        SecurityOptions.PASSWORD_FILE,
                        password));
    }
}
