#!/usr/bin/env bash
# SeaweedFS 4.18 answers an administrator's PutObject to a missing bucket by creating the bucket, where the S3 API
# specifies NoSuchBucket. A test upload therefore does not detect a mistyped bucket name, but a listing does. Balsa lists
# before it writes its marker (SharedObjectStorage).
#
# Output seen:
#   list: 404
#   put: 200
#   list: 200
#
# Needs micromamba, curl 7.75 or newer, and the free ports 18330 to 18333 and 28330 to 28333.
set -euo pipefail
work=$(mktemp -d)
trap 'jobs -p | xargs -r kill -9; wait 2>/dev/null; rm -rf "$work"' EXIT
cd "$work"
micromamba create -q -y -p "$work/tools" -c conda-forge seaweedfs=4.18 >&2

AWS_ACCESS_KEY_ID=example AWS_SECRET_ACCESS_KEY=example-secret tools/bin/weed server -s3 -dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1 \
  -master.port=18330 -volume.port=18331 -filer.port=18332 -s3.port=18333 -s3.port.iceberg=0 >log 2>&1 &

s3() {
  curl -s -o response -w '%{http_code}' --noproxy '*' --aws-sigv4 aws:amz:us-east-1:s3 --user example:example-secret \
    -H "x-amz-content-sha256: $(sha256sum </dev/null | cut -d' ' -f1)" "http://127.0.0.1:18333/$1" "${@:2}"
}
s3 '' --fail --retry 90 --retry-delay 1 --retry-all-errors >/dev/null

{
  echo "list: $(s3 'mistyped?list-type=2')"
  echo "put: $(s3 mistyped/key -X PUT -H 'Content-Length: 0')"
  echo "list: $(s3 'mistyped?list-type=2')"
} | tee seen
diff seen - <<'EXPECTED'
list: 404
put: 200
list: 200
EXPECTED
