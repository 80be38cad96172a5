#!/usr/bin/env bash
# In SeaweedFS 4.18, a paged ListObjectVersions can skip a key for good if another key is the same with a suffix. Here no
# page has `data`, because the first one ends within the versions of `data.copy`, which sorts after it. Balsa names second
# copies that way, so it looks up the shorter key at the end of each page (VersionListing).
#
# Output seen:
#   one page: data data.copy data.copy data.copy
#   first page: data.copy data.copy, truncated: true
#   second page: data.copy, truncated: false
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
configure 'bucket?versioning' '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'
for key in data data.copy data.copy data.copy; do s3 "bucket/$key" -X PUT -d x; done

values() { grep -o "<$1>[^<]*" page | cut -d'>' -f2 | paste -sd' '; }
{
  s3 'bucket?versions=' >page
  echo "one page: $(values Key)"
  s3 'bucket?max-keys=2&versions=' >page
  echo "first page: $(values Key), truncated: $(values IsTruncated)"
  next="key-marker=$(values NextKeyMarker)&max-keys=2&version-id-marker=$(values NextVersionIdMarker)"
  s3 "bucket?$next&versions=" >page
  echo "second page: $(values Key), truncated: $(values IsTruncated)"
} | tee seen
diff seen - <<'EXPECTED'
one page: data data.copy data.copy data.copy
first page: data.copy data.copy, truncated: true
second page: data.copy, truncated: false
EXPECTED
