#!/usr/bin/env bash
# Debian 12's protobuf-compiler 3.21.12 has no google/protobuf/descriptor.proto, unlike the protoc archives of the protobuf
# project. The file is in libprotobuf-dev, which the package only recommends. On a minimal installation, a .proto file that
# declares a custom option therefore does not compile. Balsa's API declares none (docs/decisions/grpc-api.md).
#
# Output seen:
#   libprotoc 3.21.12
#   google/protobuf/descriptor.proto: File not found.
#   with libprotobuf-dev: compiled
#
# Needs Debian 12 with current package lists.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
apt-get download -qq {protobuf-compiler,libprotoc32,libprotobuf32,libprotobuf-dev}='3.21.12-*' >&2
for package in protobuf-compiler libprotoc32 libprotobuf32; do dpkg-deb -x "$package"_*.deb root; done
libraries=(root/usr/lib/*-linux-gnu*)
export LD_LIBRARY_PATH=$work/${libraries[0]}

cat > options.proto <<'PROTO'
syntax = "proto3";
import "google/protobuf/descriptor.proto";
extend google.protobuf.EnumValueOptions { bool retriable = 50001; }
PROTO
{
  root/usr/bin/protoc --version
  root/usr/bin/protoc -o descriptors options.proto 2>&1 | sed -n 1p || true
  dpkg-deb -x libprotobuf-dev_*.deb root
  root/usr/bin/protoc -o descriptors options.proto && echo "with libprotobuf-dev: compiled"
} | tee seen
diff - seen <<'EXPECTED'
libprotoc 3.21.12
google/protobuf/descriptor.proto: File not found.
with libprotobuf-dev: compiled
EXPECTED
