#!/usr/bin/env bash
# @grpc/grpc-js 1.14.7 passes the target's host as the TLS server name even if it is an IP address, which Node.js 26
# rejects. A TLS client therefore gets UNAVAILABLE from 127.0.0.1, although the certificate names that address.
#
# Output seen with Node.js 26.15.1 (status 12, UNIMPLEMENTED, comes from the server; 14 is UNAVAILABLE):
#   localhost: 12
#   127.0.0.1: 14
#
# Needs Node.js 26, npm and openssl.
set -euo pipefail
directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT
cd "$directory"
npm install --silent --prefix . @grpc/grpc-js@1.14.7
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out cert.pem -subj /CN=test \
  -addext subjectAltName=DNS:localhost,IP:127.0.0.1 2>/dev/null
cat >probe.cjs <<'END'
const grpc = require('@grpc/grpc-js');
const [key, cert] = ['key.pem', 'cert.pem'].map((file) => require('node:fs').readFileSync(file));
const identity = grpc.ServerCredentials.createSsl(null, [{ private_key: key, cert_chain: cert }]);
new grpc.Server().bindAsync('127.0.0.1:0', identity, async (_, port) => {
  for (const host of ['localhost', '127.0.0.1']) {
    const client = new grpc.Client(`${host}:${port}`, grpc.credentials.createSsl(cert));
    const error = await new Promise((done) =>
      client.makeUnaryRequest('/a/b', (x) => x, (x) => x, Buffer.alloc(0), { deadline: Date.now() + 3000 }, done));
    console.log(`${host}: ${error.code}`);
  }
  process.exit(0);
});
END
node probe.cjs | tee seen
[[ $(<seen) == $'localhost: 12\n127.0.0.1: 14' ]]
