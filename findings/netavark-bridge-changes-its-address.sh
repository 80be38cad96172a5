#!/usr/bin/env bash
# netavark 1.4.0, the network stack of Debian 12's Podman: a network's gateway has no fixed MAC address. The bridge uses the
# lowest address of its ports, which are random, so removing one of three containers changes it one time in three.
# The ARP entries of the other containers are then stale. Fixed later in https://github.com/containers/netavark/pull/833.
# docs/guides/containers.md has the remedy, which the second line checks.
#
# Output seen:
#   default: changed
#   address set to its own value: kept
#
# Needs Debian 12, root, iproute2 and iptables. Runs in private namespaces.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
apt-get download -qq netavark=1.4.0-3
dpkg-deb -x netavark_*.deb .

cat > case.sh <<'SHELL'
mount -t tmpfs none /run
mount -t sysfs none /sys
netavark() {
  usr/lib/podman/netavark --config /run "$1" "/run/netns/c$2" >/dev/null <<JSON
{"container_id": "c$2", "container_name": "c$2",
 "networks": {"net": {"interface_name": "eth0", "static_ips": ["10.89.0.$2"]}},
 "network_info": {"net": {"name": "net", "id": "net", "driver": "bridge", "network_interface": "bridge0", "dns_enabled": false,
   "internal": true, "ipv6_enabled": false, "subnets": [{"subnet": "10.89.0.0/24", "gateway": "10.89.0.1"}]}}}
JSON
}
for n in 2 3 4; do
  ip netns add "c$n"
  netavark setup "$n"
done
before=$(cat /sys/class/net/bridge0/address)
[[ $1 == default ]] || ip link set bridge0 address "$before"
netavark teardown "$(ip -o link show type veth | sed -n "s/.*$before.*link-netns c//p")"
[[ $(cat /sys/class/net/bridge0/address) == "$before" ]] && echo "$1: kept" || echo "$1: changed"
SHELL

for mode in default "address set to its own value"; do
  unshare --mount --net bash -eu case.sh "$mode"
done | tee seen
[[ $(cat seen) == $'default: changed\naddress set to its own value: kept' ]]
