#!/usr/bin/env bash
# kafka-clients 4.4.0 selects a rule of ssl.principal.mapping.rules only if its pattern matches the whole subject, so
# anchors look redundant. But it builds the name by replacing every partial match, and without anchors the replacement
# can appear twice, or with an empty group. Balsa gives the same names, so that ACLs can be copied from Kafka
# (PrincipalRulesTest, docs/reference/authentication.md).
#
# Output seen:
#   RULE:^(.*)$/partner-$1/ gives partner-CN=billing
#   RULE:(.*)/partner-$1/ gives partner-CN=billingpartner-
#   RULE:^CN=(.*?)$/$1-app/ gives billing-app
#   RULE:CN=(.*?)/$1-app/ gives -appbilling
#
# Needs a JDK 17 or newer and Maven.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat > pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><version>4.4.0</version></dependency>
  </dependencies>
</project>
POM
mvn -B -ntp -q org.apache.maven.plugins:maven-dependency-plugin:3.9.0:build-classpath -Dmdep.outputFile=classpath >&2

cat > Rules.java <<'JAVA'
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

public class Rules {
    public static void main(String[] args) throws Exception {
        String[] rules = {"RULE:^(.*)$/partner-$1/", "RULE:(.*)/partner-$1/", "RULE:^CN=(.*?)$/$1-app/", "RULE:CN=(.*?)/$1-app/"};
        for (String rule : rules) {
            System.out.println(rule + " gives " + SslPrincipalMapper.fromRules(rule).getName("CN=billing"));
        }
    }
}
JAVA
"${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp "$(cat classpath)" Rules.java | tee seen
diff - seen <<'EXPECTED'
RULE:^(.*)$/partner-$1/ gives partner-CN=billing
RULE:(.*)/partner-$1/ gives partner-CN=billingpartner-
RULE:^CN=(.*?)$/$1-app/ gives billing-app
RULE:CN=(.*?)/$1-app/ gives -appbilling
EXPECTED
