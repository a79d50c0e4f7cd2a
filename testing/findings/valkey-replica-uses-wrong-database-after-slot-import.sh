#!/usr/bin/env bash
# Valkey 9.1.0 (conda-forge), in cluster mode with cluster-databases 2.
# During CLUSTER MIGRATESLOTS, the importing master forwards the exporter's SELECTs to its replicas, and does not select
# its own database again. After it has imported a key of database 1, its replica applies a write of database 0 there:
#   master:  db0=new db1=
#   replica: db0=old db1=new
set -euo pipefail

folder=$(mktemp -d)
trap 'kill $(jobs -p) 2>/dev/null; wait; rm -rf "$folder"' EXIT
micromamba create -q -y -p "$folder/env" -c conda-forge valkey-server=9.1.0 >/dev/null
exporter=7451 master=7452 replica=7453
on() { "$folder/env/bin/valkey-cli" -p "$@"; }
await() {
  for _ in $(seq 600); do [[ $(on "${@:2}" 2>&1) != *$1* ]] || return 0; sleep 0.1; done
  return 1
}
for port in $exporter $master $replica; do
  "$folder/env/bin/valkey-server" --bind 127.0.0.1 --port $port --save '' --dir "$folder" --cluster-enabled yes \
    --cluster-config-file $port.conf --cluster-databases 2 --repl-diskless-sync-delay 0 >/dev/null &
  await PONG $port PING
done
id=$(on $master CLUSTER MYID)
{
  on $exporter CLUSTER ADDSLOTSRANGE 0 8000
  on $master CLUSTER ADDSLOTSRANGE 8001 16383
  for port in $exporter $replica; do on $master CLUSTER MEET 127.0.0.1 $port; done
  for port in $exporter $master $replica; do await cluster_state:ok $port CLUSTER INFO; done
  on $replica CLUSTER REPLICATE "$id"
  await master_link_status:up $replica INFO
  on $master SET a old
  on $exporter -n 1 SET b imported
  on $exporter CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE "$id"
  await imported $master -n 1 GET b
  printf 'SET a new\nWAIT 1 60000\n' | on $master
} >/dev/null

get() { printf 'READONLY\nGET a\n' | on "$1" -n "$2" | tail -1; }
for server in master replica; do
  printf '%-8s db0=%s db1=%s\n' $server: "$(get ${!server} 0)" "$(get ${!server} 1)"
done | tee "$folder/seen"
diff "$folder/seen" - <<'SEEN' || { echo "this has changed" >&2; exit 1; }
master:  db0=new db1=
replica: db0=old db1=new
SEEN
