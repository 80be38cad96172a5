# shellcheck shell=bash disable=SC2034,SC2154
# The parts of `.ci/run full`. Each takes at most 30 minutes on two slow cores; split one that outgrows that.

# The JUnit tests tagged "full", by package. The part other-tests runs those that no line selects.
declare -A test_packages=(
  [broker-tests]='broker'
  [kafka-tests]='kafka'
  [simulator-tests]='chaos/simulated chaos/scripted'
  [simulator-mutants]='chaos/mutant simulation log/mutant'
  [durability-tests]='system/durability system/group system/backup'
  [disaster-tests]='system/disaster'
  [operations-tests]='system/operations'
  [memory-tests]='system/memory'
  [harness-tests]='system/harness chaos/disk chaos/lab chaos/net'
)

parts=(broker-tests kafka-tests simulator-tests simulator-mutants durability-tests disaster-tests operations-tests harness-tests
  memory-tests held-calls-{stranger,tenant} other-tests unit-seeds raft-seeds models cluster-seeds-{1..2} fast-seeds migration-seeds differential examples conformance proxies tutorials security http storage-format monitoring browser
  client-networks kafka-clients client-behavior kafka-ecosystem kafka-applications mirror mirror-versions test-kit-{junit,pytest,node,spring} applications-{1..4} s3-servers packages release chaos-mutants-{1..5}
  pit-{core,runtime,broker})

run_part() {
  case $1 in
    disaster-tests) part_disaster-tests ;;
    *-tests | simulator-mutants) run_tagged_tests "$1" ;;
    cluster-seeds-* | held-calls-* | test-kit-* | applications-* | chaos-mutants-* | pit-*) "part_${1%-*}" "${1##*-}" ;;
    *) "part_$1" ;;
  esac
}

run_tagged_tests() {
  require_fault_tools
  local patterns='' package packages
  if [[ $1 == other-tests ]]; then
    read -ra packages <<<"${test_packages[*]}"
    for package in "${packages[@]}"; do patterns+="!dev/balsa/$package/**/*,"; done
    patterns+='**/*Test'
  else
    for package in ${test_packages[$1]}; do patterns+="dev/balsa/$package/**/*Test,"; done
  fi
  if [[ $1 == memory-tests ]]; then patterns+='!**/HeldCallsTest'; fi
  # The simulator does not depend on spare CPU, so it may use two JVMs.
  local forks=1
  if [[ $1 == simulator-* ]]; then forks=2; fi
  run_tests -Pfull -Dgroups=full -Dtest="${patterns%,}" -Dbalsa.test.forks=$forks -Dseed="$seed" "${@:2}"
}

part_held-calls() {
  run_tests -Pfull -Dgroups=full -Dtest=HeldCallsTest -Dbalsa.test.forks=1 -Dbalsa.held.rounds="$1.un"
}

part_disaster-tests() {
  require_debian jq:jq
  require_conda weed:seaweedfs=4.18 minio:minio-server=2025.01.20.14.49.07 mc:minio-client=2025.08.13.08.35.41
  run_tagged_tests disaster-tests -Dbalsa.s3.server=seaweedfs
}

# The tests of `mvn verify` again, for the sake of those that take a seed.
part_unit-seeds() {
  local next=$((seed + 1))
  run_tests --threads 2 -Dseed=$next -Dshare.seed=$next -Djson.seed=$next -Dbalsa.model.seed=$next
}

part_raft-seeds() {
  ./balsa simulate --from "$seed" --seeds 1000
}

part_models() {
  require_debian spin:spin gcc:gcc /usr/include/stdio.h:libc6-dev
  chaos-tests/check-models
}

# The gate runs the first 40 seeds.
part_cluster-seeds() {
  ./balsa simulate --cluster --from $((seed + 40 + 250 * ($1 - 1))) --seeds 250
  # The random mix seldom restores a directory while the membership changes.
  ./balsa simulate --cluster --load unwitnessed-rollback,membership,moves,operator-faults --only \
    --from $((seed + 50 * ($1 - 1))) --seeds 50
}

# The gate runs the first 100 seeds.
part_fast-seeds() {
  ./balsa simulate --cluster --fast --from $((seed + 100)) --seeds 4000
}

part_migration-seeds() {
  ./balsa simulate --migrations --from "$seed" --seeds 500
}

part_differential() {
  system-tests/differential --first "$seed" --seeds 1000 --wire-seeds 200
}

part_examples() {
  require_clients
  require_debian grpc_python_plugin:protobuf-compiler-grpc nginx:nginx go:golang-go protoc-gen-go:protoc-gen-go \
    protoc-gen-go-grpc:protoc-gen-go-grpc "$python_packages/mypy:python3-mypy" "$python_packages/google-stubs:python3-typeshed"
  # apt would choose version 1.3 of the protobuf library, which is older than the API that protoc-gen-go generates for.
  require_debian /usr/share/gocode/src/google.golang.org/grpc:golang-google-grpc-dev \
    /usr/share/gocode/src/google.golang.org/protobuf:golang-github-golang-protobuf-1-5-dev
  system-tests/examples/check
}

part_conformance() {
  require_clients
  require_debian openssl:openssl kcat:kcat
  client/conformance/run --secure
}

part_proxies() {
  require_clients
  require_debian nginx:nginx haproxy:haproxy
  client/conformance/run --proxies
}

part_client-networks() {
  require_clients
  require_fault_tools
  run_tests -Pfull -Dtest=ClientNetworksTest -Dnetworks.clients="${CLIENTS:-all}" -Dnetworks.faults="${FAULTS:-all}"
}

part_tutorials() {
  require_test_kit
  require_debian kcat:kcat curl:curl jq:jq sqlite3:sqlite3
  system-tests/tutorials/run
  system-tests/tutorials/run docs/guides/{topics,compaction,queues,standby}.md
}

part_security() {
  require_debian curl:curl openssl:openssl
  require_conda grpcurl:grpcurl=1.9.3
  system-tests/tutorials/run docs/guides/security.md
}

part_http() {
  require_node
  require_debian curl:curl jq:jq
  system-tests/http/check
}

part_storage-format() {
  system-tests/storage-format/check
}

part_monitoring() {
  require_unpacked prometheus prometheus promtool
  system-tests/monitoring/check
}

part_browser() {
  require_node
  require_debian chromium:chromium
  system-tests/browser/check
}

part_kafka-clients() {
  require_node
  require_debian kcat:kcat
  system-tests/kafka-clients/check
}

part_client-behavior() {
  require_node
  system-tests/client-behavior/check
}

part_kafka-ecosystem() {
  require_debian kcat:kcat curl:curl
  system-tests/kafka-ecosystem/check --long
}

part_kafka-applications() {
  require_debian kcat:kcat curl:curl setpriv:util-linux
  require_postgresql
  system-tests/kafka-applications/check
}

part_mirror() {
  require_clients
  require_debian kcat:kcat tc:iproute2
  system-tests/mirror/check shapes security failures applications force narrow
}

part_mirror-versions() {
  system-tests/mirror/check versions
}

part_test-kit() {
  require_test_kit
  require_debian "$python_packages/mypy:python3-mypy" ps:procps sqlite3:sqlite3
  system-tests/test-kit/check --runs 20 "$1"
}

part_applications() {
  require_node
  require_debian python3:python3
  require_conda_python python-confluent-kafka=2.14.0
  local first=(commit-failure-ends-loop commit-off-by-one credit-applied-twice reorder-on-retry thread-pool-auto-commit)
  local check=(system-tests/applications/check --seed "$seed")
  case $1 in
    1) "${check[@]}" bugs --seeds 10 "${first[@]}" ;;
    2) "${check[@]}" twins "${first[@]}" ;;
    3) "${check[@]}" twins abort-without-rewind commit-before-delivery ;;
    4) "${check[@]}" bugs && "${check[@]}" twins reset-to-latest shutdown-skips-batch stale-offsets-committed ;;
  esac
}

# The other parts run these tests against S3Proxy.
part_s3-servers() {
  require_conda weed:seaweedfs=4.18 rclone:rclone=1.73.3
  local server
  for server in seaweedfs rclone; do
    run_tests -Pfull -Dtest='dev/balsa/system/ObjectStoreContractTest,dev/balsa/system/**/S3*Test' -Dbalsa.s3.server=$server
  done
}

part_packages() {
  require_clients
  require_debian runc:runc podman:podman /usr/lib/podman/netavark:netavark /usr/lib/podman/aardvark-dns:aardvark-dns \
    iptables:iptables systemd-analyze:systemd adduser:adduser openssl:openssl curl:curl ip:iproute2 nft:nftables \
    kcat:kcat "$python_packages/yaml:python3-yaml"
  require_conda helm:kubernetes-helm=4.2.0 kube-apiserver:kubernetes-server=1.34.3 kubectl:kubernetes-client=1.34.3 \
    etcd:etcd=3.4.16 docker-compose:docker-compose=5.5.1 shellcheck:shellcheck=0.11.0
  system-tests/packages/check
}

part_release() {
  require_test_kit
  require_debian runc:runc podman:podman /usr/lib/podman/netavark:netavark ip:iproute2 \
    /usr/share/doc/python3-venv:python3-venv /usr/share/doc/libatomic1:libatomic1
  require_conda helm:kubernetes-helm=4.2.0
  system-tests/release/check
}

part_pit() {
  require_debian python3:python3
  chaos-tests/pit/check "$1"
}

part_chaos-mutants() {
  require_fault_tools
  chaos-tests/mutants --part "$1/5"
}
