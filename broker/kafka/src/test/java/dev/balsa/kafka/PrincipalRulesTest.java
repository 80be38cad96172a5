package dev.balsa.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.broker.config.PrincipalRules;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;
import org.junit.jupiter.api.Test;

/** Compares Balsa's mapping of subjects with Kafka's. */
class PrincipalRulesTest {
    private static final List<String> RULES = List.of(
            "",
            "DEFAULT",
            "RULE:^CN=([^,]*),OU=Shop.*$/$1/",
            "RULE:^CN=(.*?),OU=(.*?),O=(.*)$/$1@$2/L",
            "RULE:.*[Cc][Nn]=([a-zA-Z0-9.]*).*/$1/U",
            "RULE:CN=(\\w{1,7})/$1,$2 $12 $01 $0/",
            "RULE:CN=(.*)/$21/",
            "RULE:CN=a\\/(.*)/b\\/$1/",
            "RULE:CN=(?<last>.*)\\\\, (.*)/$2 ${last}\\$/",
            "RULE:(.*)/x$1/",
            "RULE:CN=(.*?)/$1-/L",
            "RULE:OU=.*//",
            "RULE:billing/part/");
    private static final List<String> SUBJECTS = List.of(
            "CN=billing", "CN=Billing,OU=Shop,O=Acme", "CN=İda,OU=IT,O=Acme", "CN=a/b", "CN=Doe\\, Jo", "OU=Shop", "");

    @Test
    void everyPairOfRulesNamesEverySubjectAsKafkaDoes() {
        for (String first : RULES) {
            for (String second : RULES) {
                for (String separator : List.of(",", " ,\n  ")) {
                    String rules = first + separator + second;
                    PrincipalRules own = PrincipalRules.parse(rules);
                    SUBJECTS.forEach(subject ->
                            assertEquals(byKafka(rules, subject), own.userName(subject), rules + " for " + subject));
                }
            }
        }
    }

    @Test
    void aMalformedRuleIsRejectedBeforeAnyLogin() {
        for (String rules : List.of(
                "default",
                "DEFAULT/L",
                "RULE:a/b",
                "RULE:a/b/LU",
                "DEFAULT,CN",
                "RULE:(/b/",
                "RULE:a/$/",
                "RULE:a/${b}/")) {
            assertThrows(IllegalArgumentException.class, () -> PrincipalRules.parse(rules), rules);
        }
    }

    private static Optional<String> byKafka(String rules, String subject) {
        try {
            return Optional.of(SslPrincipalMapper.fromRules(rules).getName(subject));
        } catch (IOException noRule) {
            return Optional.empty();
        }
    }
}
