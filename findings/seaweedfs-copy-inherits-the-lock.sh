#!/usr/bin/env bash
# In SeaweedFS 4.18, CopyObject gives the copy the Object Lock of its source, and not the bucket's default retention as
# an upload gets. So a copy cannot renew a lock. Balsa uploads an object again to change the mode of its lock (BackupLocks).
#
# Output seen:
#   source: GOVERNANCE, days: 1
#   upload: COMPLIANCE, days: 30
#   copy: GOVERNANCE, days: 1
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

retain() {
  configure 'bucket?object-lock' "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Mode>$1</Mode><Days>$2</Days></DefaultRetention></Rule></ObjectLockConfiguration>"
}
s3 bucket -X PUT -H 'x-amz-bucket-object-lock-enabled: true'
retain GOVERNANCE 1
s3 bucket/source -X PUT -d x
retain COMPLIANCE 30
s3 bucket/upload -X PUT -d x
s3 bucket/copy -X PUT -H 'x-amz-copy-source: /bucket/source' >/dev/null

value() { grep -o "<$1>[^<]*" lock | cut -d'>' -f2; }
for key in source upload copy; do
  s3 "bucket/$key?retention=" >lock
  echo "$key: $(value Mode), days: $((($(date +%s -d "$(value RetainUntilDate)") - $(date +%s) + 3600) / 86400))"
done | tee seen
diff seen - <<'EXPECTED'
source: GOVERNANCE, days: 1
upload: COMPLIANCE, days: 30
copy: GOVERNANCE, days: 1
EXPECTED
