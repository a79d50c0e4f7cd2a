#!/usr/bin/env bash
# Redis 8.8.0 (conda-forge; needs micromamba). XDELEX with DELREF also removes an entry that is already deleted from the
# pending entries of all groups, but then is not replicated:
#   pending on the master: 0, on the replica: 1
set -euo pipefail

folder=$(mktemp -d)
servers=()
trap 'kill "${servers[@]}" || true; wait; rm -rf "$folder"' EXIT
micromamba create -q -y -p "$folder/redis" -c conda-forge redis-server=8.8.0
cli() { "$folder/redis/bin/redis-cli" -s "$folder/$1.sock" "${@:2}"; }
start() {
  "$folder/redis/bin/redis-server" --unixsocket "$folder/$1.sock" --bind 127.0.0.1 --save '' --dir "$folder" \
    --repl-diskless-sync-delay 0 "${@:2}" >/dev/null &
  servers+=($!)
  for _ in $(seq 100); do [ -S "$folder/$1.sock" ] || sleep 0.1; done
}
start master --port 16742
start replica --port 0 --replicaof 127.0.0.1 16742
for _ in $(seq 100); do [[ $(cli replica INFO replication) == *master_link_status:up* ]] || sleep 0.1; done

cli master >/dev/null <<'COMMANDS'
XGROUP CREATE s g 0 MKSTREAM
XADD s 1 a b
XREADGROUP GROUP g c STREAMS s >
XDEL s 1
XDELEX s DELREF IDS 1 1
SET last write
WAIT 1 10000
COMMANDS
pending() { cli "$1" XPENDING s g | sed -n 1p; }
seen="pending on the master: $(pending master), on the replica: $(pending replica)"
echo "$seen"
[ "$seen" = "pending on the master: 0, on the replica: 1" ]
