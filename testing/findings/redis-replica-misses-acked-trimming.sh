#!/usr/bin/env bash
# Redis 8.8.0 (conda-forge; needs micromamba). XTRIM and XADD with "MINID ~ id ACKED" are replicated as "MINID =" with
# the first remaining ID. If that entry is pending, the replica removes nothing. Of three entries, the first is pending:
#   length on the master: 1, on the replica: 3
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
start master --port 16741
start replica --port 0 --replicaof 127.0.0.1 16741
for _ in $(seq 100); do [[ $(cli replica INFO replication) == *master_link_status:up* ]] || sleep 0.1; done

cli master >/dev/null <<'COMMANDS'
XGROUP CREATE s g 0 MKSTREAM
XADD s 1 a b
XADD s 2 a b
XADD s 3 a b
XREADGROUP GROUP g c STREAMS s >
XACK s g 2 3
XTRIM s MINID ~ 9 ACKED
WAIT 1 10000
COMMANDS
seen="length on the master: $(cli master XLEN s), on the replica: $(cli replica XLEN s)"
echo "$seen"
[ "$seen" = "length on the master: 1, on the replica: 3" ]
