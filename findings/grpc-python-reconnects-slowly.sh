#!/usr/bin/env bash
# grpcio 1.51.1: after a refused connection, a channel needs many seconds to reach a server that has come back, although
# grpc.max_reconnect_backoff_ms is 100 and calls are retried all the time. Its sockets are served only while a call
# waits, and calls on a failed channel end at once. That leaves the backup poller, which runs every 5 s.
# Balsa's Python client keeps one call with wait_for_ready pending on a failed channel.
# Reported for C++ in https://github.com/grpc/grpc/issues/28866. With grpcio 1.80.0, all three take 0.1 s.
#
# Output seen:
#   default: 9.9 s
#   backup poller every 100 ms: 0.2 s
#   pending call: 0.1 s
#
# Needs Debian's python3-grpcio, or another interpreter with grpcio in PYTHON, and a free loopback port in PORT.
set -euo pipefail
python=${PYTHON:-/usr/bin/python3}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

# A server in the client's process would serve the client's sockets too.
cat > server.py <<'PYTHON'
import sys
from concurrent.futures import ThreadPoolExecutor
import grpc

sys.stdin.readline()
server = grpc.server(ThreadPoolExecutor())
server.add_insecure_port(sys.argv[1])
server.start()
print(flush=True)
sys.stdin.read()
PYTHON

cat > client.py <<'PYTHON'
import subprocess
import sys
import time
import grpc

address, mode = sys.argv[1:]
options = [("grpc.initial_reconnect_backoff_ms", 100), ("grpc.max_reconnect_backoff_ms", 100)]
with (
    subprocess.Popen([sys.executable, "server.py", address], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as server,
    grpc.insecure_channel(address, options) as channel,
):
    method = channel.unary_unary("/any/Method")
    assert method.future(b"").code() is grpc.StatusCode.UNAVAILABLE
    pending = method.future(b"", wait_for_ready=True) if mode == "pending call" else None
    print(file=server.stdin, flush=True)
    server.stdout.readline()
    start = time.monotonic()
    while method.future(b"").code() is grpc.StatusCode.UNAVAILABLE:
        time.sleep(0.1)
    print(f"{mode}: {time.monotonic() - start:.1f} s")
PYTHON

client=(timeout 60 "$python" client.py "127.0.0.1:${PORT:-19885}")
{
  "${client[@]}" "default"
  GRPC_CLIENT_CHANNEL_BACKUP_POLL_INTERVAL_MS=100 "${client[@]}" "backup poller every 100 ms"
  "${client[@]}" "pending call"
} | tee seen
awk '(NR == 1) != ($(NF - 1) > 3) { exit 1 }' seen
