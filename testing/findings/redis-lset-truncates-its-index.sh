#!/usr/bin/env bash
# Redis 8.8.0 and Valkey 9.1.0 (conda-forge; needs micromamba). LSET is documented to fail for an index out of range,
# but on a small list it uses only the low 32 bits. After RPUSH l a b c, LSET l 4294967297 x overwrites the second
# element:
#   redis-server=8.8.0: 3 OK a x c
#   valkey-server=9.1.0: 3 OK a x c
set -euo pipefail

folder=$(mktemp -d)
servers=()
trap 'kill "${servers[@]}" || true; wait; rm -rf "$folder"' EXIT
for package in redis-server=8.8.0 valkey-server=9.1.0; do
  name=${package%%-*}
  micromamba create -q -y -p "$folder/$name" -c conda-forge "$package"
  "$folder/$name/bin/$name-server" --port 0 --unixsocket "$folder/$name.sock" --save '' --dir "$folder" >/dev/null &
  servers+=($!)
  for _ in $(seq 100); do [ -S "$folder/$name.sock" ] || sleep 0.1; done
  seen=$(printf 'RPUSH l a b c\nLSET l 4294967297 x\nLRANGE l 0 -1\n' | "$folder/$name/bin/$name-cli" -s "$folder/$name.sock" | paste -sd' ')
  echo "$package: $seen"
  [ "$seen" = '3 OK a x c' ]
done
