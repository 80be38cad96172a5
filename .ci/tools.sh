# shellcheck shell=bash disable=SC2154
# Finds or installs what the steps of .ci/run need. Temporary installations go to the directory $tools.

python_packages=/usr/lib/python3/dist-packages
required_java=25
required_node=26

is_required_jdk() {
  [[ -x "$1/bin/javac" ]] && "$1/bin/javac" -version 2>&1 | grep -q "^javac ${required_java}\b"
}

find_jdk() {
  local home
  for home in "${JAVA_HOME:-}" /usr/lib/jvm/*; do
    if [[ -n "$home" ]] && is_required_jdk "$home"; then
      printf '%s\n' "$home"
      return 0
    fi
  done
  return 1
}

install_jdk() {
  local package run=()
  command -v apt-get >/dev/null || return 1
  if [[ $EUID -ne 0 ]]; then
    command -v sudo >/dev/null || return 1
    run=(sudo -n)
  fi
  "${run[@]}" apt-get update -qq || true
  for package in "openjdk-${required_java}-jdk-headless" "temurin-${required_java}-jdk"; do
    if "${run[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq "$package"; then
      return 0
    fi
  done
  return 1
}

select_jdk() {
  if ! JAVA_HOME=$(find_jdk); then
    echo "No JDK ${required_java} found; trying to install one." >&2
    install_jdk >&2 || true
    if ! JAVA_HOME=$(find_jdk); then
      echo "Balsa needs a JDK ${required_java}: install one under /usr/lib/jvm or point JAVA_HOME at it." >&2
      exit 1
    fi
  fi
  export JAVA_HOME
  echo "JAVA_HOME=$JAVA_HOME"
}

# Takes pairs of a command or path and the Debian package that has it.
require_debian() {
  local missing=() pair
  for pair in "$@"; do
    [[ ${pair%%:*} == /* && -e ${pair%%:*} ]] || command -v "${pair%%:*}" >/dev/null || missing+=("${pair##*:}")
  done
  [[ ${#missing[@]} -gt 0 ]] || return 0
  [[ $EUID -eq 0 ]] || { echo "error: this step needs: sudo apt-get install ${missing[*]}" >&2; return 1; }
  echo "Installing: ${missing[*]}"
  [[ -e $tools/apt-updated ]] || { apt-get -o Acquire::Retries=3 update -qq && touch "$tools/apt-updated"; }
  DEBIAN_FRONTEND=noninteractive apt-get -o Acquire::Retries=3 install -y -qq "${missing[@]}" >/dev/null
}

# Takes a Debian package and its commands. Unpacks it, since installing it would start a service.
require_unpacked() {
  ! hash "${@:2}" 2>/dev/null || return 0
  local directory=$tools/$1
  mkdir -p "$directory"
  (cd "$directory" && { apt-get download -qq "$1" || { apt-get update -qq && apt-get download -qq "$1"; }; })
  dpkg-deb -x "$directory/$1"_*.deb "$directory"
  PATH=$directory/usr/bin:$PATH
}

# Takes pairs of a command and its conda-forge package, for programs that Debian lacks or has in too old a version.
require_conda() {
  ! hash "${@%%:*}" 2>/dev/null || return 0
  install_conda "${@#*:}"
}

# Takes conda-forge packages, and puts their commands first on the PATH.
install_conda() {
  command -v micromamba >/dev/null || { echo "error: this step needs micromamba, or on the PATH: $*" >&2; return 1; }
  local directory=$tools/conda-$BASHPID-${1%%=*}
  micromamba create -q -y -p "$directory" -c conda-forge "$@"
  PATH=$directory/bin:$PATH
}

# Sets PYTHON to an interpreter with these conda-forge packages, for libraries that Debian has in too old a version.
require_conda_python() {
  command -v micromamba >/dev/null || { echo "error: this step needs micromamba" >&2; return 1; }
  micromamba create -q -y -p "$tools/python-$BASHPID" -c conda-forge "$@"
  export PYTHON=$tools/python-$BASHPID/bin/python
}

require_postgresql() {
  ! compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || return 0
  # These also bring the libraries of the server.
  require_debian psql:postgresql-client xmllint:libxml2-utils /usr/share/zoneinfo/UTC:tzdata
  local version
  version=$(psql --version | sed -E 's/[^0-9]*([0-9]+).*/\1/')
  require_unpacked "postgresql-$version" initdb
  PATH=$tools/postgresql-$version/usr/lib/postgresql/$version/bin:$PATH
  # Root starts the server as another user.
  chmod a+x "$tools"
}

require_node() {
  local version
  if version=$(node --version 2>/dev/null) && version=${version#v} && ((${version%%.*} >= required_node)); then return 0; fi
  install_conda "nodejs=$required_node"
}

# What the Python and TypeScript clients need to build and run.
require_clients() {
  require_node
  require_debian protoc:protobuf-compiler "$python_packages/grpc:python3-grpcio" \
    "$python_packages/google/protobuf:python3-protobuf" "$python_packages/pip:python3-pip" \
    "$python_packages/setuptools:python3-setuptools" "$python_packages/wheel:python3-wheel"
}

require_test_kit() {
  require_clients
  require_debian "$python_packages/pytest:python3-pytest" "$python_packages/confluent_kafka:python3-confluent-kafka"
}

# What the chaos harness needs for loop devices, network namespaces and its preloaded library.
require_fault_tools() {
  require_debian mkfs.ext4:e2fsprogs mount:mount ip:iproute2 nft:nftables nsenter:util-linux gcc:gcc curl:curl
}
