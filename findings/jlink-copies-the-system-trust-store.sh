#!/usr/bin/env bash
# Temurin 25.0.3 from its Debian package: lib/security/cacerts is a link to the machine's trust store. jlink follows the
# link without a warning. The new runtime therefore trusts the
# private certificate authorities of the machine that built it. deploy/platform/archive replaces that store.
#
# Output seen:
#   the JDK's store: a link
#   the runtime's store: a copy of the machine's
#
# Needs that package, with JAVA_HOME pointing at it.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

store=lib/security/cacerts
if [[ -L $JAVA_HOME/$store ]]; then echo "the JDK's store: a link"; else echo "the JDK's store: its own"; fi
"$JAVA_HOME/bin/jlink" --add-modules java.base --output "$work/runtime" >/dev/null
if [[ ! -L $work/runtime/$store ]] && cmp -s "$work/runtime/$store" /etc/ssl/certs/java/cacerts; then
  echo "the runtime's store: a copy of the machine's"
else
  echo "the runtime's store: another"
fi
