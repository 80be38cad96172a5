# Sourced by the benchmark scripts. Prints the script's header comment for --help; otherwise builds the benchmarks.
# Sets $root (the checkout), $java (the JVM) and $classpath.
set -euo pipefail
for argument in "$@"; do
  if [[ $argument == -h || $argument == --help ]]; then
    sed -n '2,/^[^#]/s/^# //p' "$0"
    exit 0
  fi
done
root=$(cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/.." && pwd)
"$root/balsa" --version >&2
(cd "$root" && mvn -B -ntp -q -Pquick -DskipTests -pl bench -am package dependency:build-classpath \
  -Dmdep.outputFile=target/classpath -Dmdep.includeScope=runtime >&2)
java=$("$root/deploy/target/balsa/bin/balsa" --java)
classpath="$root/bench/target/classes:$(cat "$root/bench/target/classpath")"
