#!/usr/bin/env bash
# In Jetty 12.1.13, a handler under a PathMappingsHandler without an enclosing ContextHandler gets a null context path,
# so the usual Request.getPathInContext throws. Inside a ContextHandler for "/" it works. Balsa's HttpListener routes with a
# Handler.Sequence instead (HttpListenerTest).
#
# Output seen:
#   in a context: /page
#   without: NullPointerException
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
    <dependency><groupId>org.eclipse.jetty</groupId><artifactId>jetty-server</artifactId><version>12.1.13</version></dependency>
  </dependencies>
</project>
POM
mvn -B -ntp -q org.apache.maven.plugins:maven-dependency-plugin:3.9.0:build-classpath -Dmdep.outputFile=classpath >&2

cat > Mappings.java <<'JAVA'
import org.eclipse.jetty.http.pathmap.PathSpec;
import org.eclipse.jetty.server.*;
import org.eclipse.jetty.server.handler.*;
import org.eclipse.jetty.util.Callback;

public class Mappings {
    public static void main(String[] arguments) throws Exception {
        for (String setup : new String[] {"in a context", "without"}) {
            var routes = new PathMappingsHandler();
            routes.addMapping(PathSpec.from("/"), new Handler.Abstract() {
                @Override
                public boolean handle(Request request, Response response, Callback callback) {
                    try {
                        System.out.println(setup + ": " + Request.getPathInContext(request));
                    } catch (RuntimeException e) {
                        System.out.println(setup + ": " + e.getClass().getSimpleName());
                    }
                    callback.succeeded();
                    return true;
                }
            });
            var server = new Server();
            var connector = new LocalConnector(server);
            server.addConnector(connector);
            server.setHandler(setup.equals("without") ? routes : new ContextHandler(routes, "/"));
            server.start();
            connector.getResponse("GET /page HTTP/1.0\r\n\r\n");
            server.stop();
        }
    }
}
JAVA
java -cp "$(cat classpath)" Mappings.java | tee seen
diff seen - <<'EXPECTED'
in a context: /page
without: NullPointerException
EXPECTED
