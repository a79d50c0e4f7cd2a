#!/usr/bin/env bash
# Redis 8.8.0 and Valkey 9.1.0 (conda-forge; needs micromamba). BITFIELD's OVERFLOW SAT is documented to store the
# minimum on underflow. Setting an i8 to -1000 stores -128, but setting it to -9223372036854775807 stores 127 (old and
# new value of each):
#   redis-server=8.8.0: 0 -128 0 127
#   valkey-server=9.1.0: 0 -128 0 127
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
  seen=$(printf 'BITFIELD a OVERFLOW SAT SET i8 0 -1000 GET i8 0\nBITFIELD b OVERFLOW SAT SET i8 0 -9223372036854775807 GET i8 0\n' | "$folder/$name/bin/$name-cli" -s "$folder/$name.sock" | paste -sd' ')
  echo "$package: $seen"
  [ "$seen" = '0 -128 0 127' ]
done
