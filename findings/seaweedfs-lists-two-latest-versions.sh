#!/usr/bin/env bash
# If an object predates the versioning of its bucket and is then deleted, SeaweedFS 4.18 lists both the delete marker and
# the object with IsLatest=true, although GET no longer finds it. Balsa lets the delete marker win (VersionListing).
#
# Output seen:
#   get: 404
#   DeleteMarker IsLatest true
#   Version IsLatest true
#
# Needs micromamba, openssl, curl 7.75 or newer, and the free ports 18330 to 18333 and 28330 to 28333.
set -euo pipefail
work=$(mktemp -d)
trap 'jobs -p | xargs -r kill -9; wait 2>/dev/null; rm -rf "$work"' EXIT
cd "$work"
micromamba create -q -y -p "$work/tools" -c conda-forge seaweedfs=4.18 >&2

AWS_ACCESS_KEY_ID=example AWS_SECRET_ACCESS_KEY=example-secret tools/bin/weed server -s3 -dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1 \
  -master.port=18330 -volume.port=18331 -filer.port=18332 -s3.port=18333 -s3.port.iceberg=0 -master.volumeSizeLimitMB=64 -volume.max=32 >log 2>&1 &

s3() {
  curl -sf --noproxy '*' --aws-sigv4 aws:amz:us-east-1:s3 --user example:example-secret -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
    "http://127.0.0.1:18333/$1" "${@:2}"
}
configure() { s3 "$1=" -X PUT -H 'Content-Type: application/xml' -H "Content-MD5: $(printf %s "$2" | openssl md5 -binary | base64)" -d "$2"; }
s3 '' --retry 90 --retry-delay 1 --retry-all-errors >/dev/null

s3 bucket -X PUT
s3 bucket/key -X PUT -d x
configure 'bucket?versioning' '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'
s3 bucket/key -X DELETE

{
  echo "get: $(s3 bucket/key -w '%{http_code}' || true)"
  s3 'bucket?versions=' | grep -oE '<(DeleteMarker|Version)>|<IsLatest>[a-z]+' | tr -d '<' | tr '>' ' ' | paste -d '' - -
} | tee seen
diff seen - <<'EXPECTED'
get: 404
DeleteMarker IsLatest true
Version IsLatest true
EXPECTED
