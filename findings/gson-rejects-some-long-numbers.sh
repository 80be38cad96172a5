#!/usr/bin/env bash
# Gson 2.14.0 in strict mode rejects a valid JSON integer whose leading digits are a multiple of 2^64, although it accepts
# other integers of that length. Balsa's HTTP API returns a record value with such a number as text.
#
# Output seen:
#   184467440737095516150: NUMBER
#   184467440737095516160: MalformedJsonException
#   184467440737095516170: NUMBER
#
# Needs Maven and a JDK 17 or newer.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.9.0:copy -DoutputDirectory=. -Dartifact=com.google.code.gson:gson:2.14.0 >&2

cat > Numbers.java <<'JAVA'
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import java.io.*;

class Numbers {
    public static void main(String[] numbers) {
        for (String number : numbers) {
            JsonReader reader = new JsonReader(new StringReader(number));
            reader.setStrictness(Strictness.STRICT);
            try {
                System.out.println(number + ": " + reader.peek());
            } catch (IOException e) {
                System.out.println(number + ": " + e.getClass().getSimpleName());
            }
        }
    }
}
JAVA
java -cp gson-2.14.0.jar Numbers.java 1844674407370955161{5,6,7}0 | tee seen
diff - seen <<'EXPECTED'
184467440737095516150: NUMBER
184467440737095516160: MalformedJsonException
184467440737095516170: NUMBER
EXPECTED
