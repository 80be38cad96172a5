# Stand-ins that run the commands of docs/operations.md on one machine. Host N is the directory $SITE/N, and its
# addresses are loopback ports from $FIRST_PORT on. RunbookSite defines the array BALSA, which starts the CLI.
set -euo pipefail

# Rewrites hostN:PORT and nodeN:PORT on standard input, each to a port of its own.
to_loopback() {
  local script="" port=$FIRST_PORT address
  for address in {host,node}{1,2,3}:{9092,9093,9192,9392,9393}; do
    script+="s/$address/127.0.0.1:$((port++))/g;"
  done
  sed "$script"
}

balsa() {
  if [[ $* == "certificate issue "*--host* ]]; then set -- "$@" --host 127.0.0.1; fi
  if [[ -e $SITE/admin.properties ]]; then
    to_loopback < "$SITE/admin.properties" > "$SITE/local.properties"
    set -- "$@" --profile "$SITE/local.properties"
  fi
  BALSA_BOOTSTRAP=$(to_loopback <<< "$BALSA_BOOTSTRAP") "${BALSA[@]}" "$@"
}

ssh() (
  root=$SITE/${1: -1}
  shift
  cd "$root"
  eval "$(sed -E 's# /(opt|etc|var/lib)/balsa# \1/balsa#g' <<< "$*")"
)

# There is no user balsa.
chown() { :; }

systemctl() {
  case $* in
    "start balsa" | "enable --now balsa")
      # The listeners bind their advertised addresses instead of all interfaces.
      sed -E -e '/^(peer\.|kafka\.)?listener=/d' -e 's/0.0.0.0:9292/127.0.0.1:0/' -e 's#=/(var|etc)/#=\1/#' -e '/^advertised\./{p;s/^advertised\.//;}' \
        etc/balsa/server.properties | to_loopback > local.properties
      (
        unset BALSA_BOOTSTRAP
        "${BALSA[@]}" server start --config local.properties &
        echo $! > pid
        wait $! || true
        rm pid
      ) < /dev/null >> server.log 2>&1 &
      until [[ -s pid ]]; do sleep 0.05; done
      ;;
    "stop balsa") signal TERM ;;
    "kill --signal=KILL balsa") signal KILL ;;
    *) echo "unsupported: systemctl $*" >&2; return 1 ;;
  esac
}

signal() {
  kill "-$1" "$(< pid)"
  while [[ -e pid ]]; do sleep 0.05; done
}

# Each block runs in a new shell; this carries the exported bootstrap list over to the next one.
if [[ -e $SITE/bootstrap ]]; then BALSA_BOOTSTRAP=$(< "$SITE/bootstrap"); fi
initial=${BALSA_BOOTSTRAP:=}
trap '[[ $BALSA_BOOTSTRAP == "$initial" ]] || echo "$BALSA_BOOTSTRAP" > "$SITE/bootstrap"' EXIT
