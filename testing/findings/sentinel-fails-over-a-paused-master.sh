#!/usr/bin/env bash
# Redis 8.8.0 and Valkey 9.1.0 (conda-forge; needs micromamba). A master under CLIENT PAUSE WRITE answers PING. But the
# pause holds back the PUBLISH with which Sentinel announces itself, and Sentinel sends its PINGs behind that on the
# same connection. With down-after-milliseconds 5000, it declares the healthy master down and promotes the replica,
# which accepts writes during the pause:
#   redis-server=8.8.0: master PONG, replica OK
#   valkey-server=9.1.0: master PONG, replica OK
set -euo pipefail

folder=$(mktemp -d)
servers=()
trap 'kill "${servers[@]}" || true; wait; rm -rf "$folder"' EXIT
port=27400
for package in redis-server=8.8.0 valkey-server=9.1.0; do
  name=${package%%-*}
  micromamba create -q -y -p "$folder/$name" -c conda-forge "$package"
  master=$((port++)) replica=$((port++)) sentinel=$((port++))
  start() {
    "$folder/$name/bin/$name-server" "$@" --bind 127.0.0.1 --dir "$folder/$name" >/dev/null &
    servers+=($!)
  }
  cli() { "$folder/$name/bin/$name-cli" -p "$@" 2>&1; }
  await() {
    for _ in $(seq 300); do [[ $(cli "${@:2}") == *"$1"* ]] && return; sleep 0.1; done
    return 1
  }
  start --port $master --save '' --repl-diskless-sync-delay 0
  start --port $replica --save '' --replicaof 127.0.0.1 $master
  await master_link_status:up $replica INFO replication
  printf 'sentinel monitor m 127.0.0.1 %d 1\nsentinel down-after-milliseconds m 5000\n' $master >"$folder/$name.conf"
  start "$folder/$name.conf" --sentinel --port $sentinel
  await $'master-link-status\nok' $sentinel SENTINEL REPLICAS m

  cli $master CLIENT PAUSE 60000 WRITE >/dev/null
  await role:master $replica INFO replication
  seen="master $(cli $master PING), replica $(cli $replica SET key value)"
  echo "$package: $seen"
  [ "$seen" = 'master PONG, replica OK' ]
done
