#!/usr/bin/env bash
# Fails if the chart's values would remove a broker that is still a member, or name other controllers than the cluster has.
# REPLICAS is the new number of brokers. CONTROLLERS holds the new controller ids in ascending order, separated by spaces.
#
# What cannot be checked passes: an upgrade may be what repairs the cluster, and a removed pod keeps its volume.
set -euo pipefail

if ! status=$(balsa cluster status -o json -X default.api.timeout.ms=15000); then
  echo "warning: no broker responds, so the membership was not checked"
  exit 0
fi

# Prints the ids of the brokers whose JSON object contains the text.
brokers_with() {
  tr '{' '\n' <<<"$status" | sed -n "/$1/s/^\"id\":\([0-9]*\).*/\1/p" | sort -n | paste -sd' '
}

for id in $(brokers_with '"alive"'); do
  if ((id > REPLICAS)); then
    echo "error: replicas=$REPLICAS would stop broker $id, which is still a member; run 'balsa broker decommission $id' first"
    exit 1
  fi
done

if [[ $status == *'"controller_id":-1'* ]]; then
  echo "warning: there is no active controller, so the controllers were not checked"
  exit 0
fi
voters=$(brokers_with '"controller_voter":true')
if [[ $voters != "$CONTROLLERS" ]]; then
  echo "error: the cluster's controllers are [$voters], not [$CONTROLLERS]; run 'balsa controller add|remove ID' first, or correct the value 'controllers'"
  exit 1
fi
echo "the values match the cluster's membership"
