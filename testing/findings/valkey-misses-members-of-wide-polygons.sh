#!/usr/bin/env bash
# Valkey 9.1.0 (conda-forge), with its defaults.
# GEOSEARCH BYPOLYGON can omit a member that lies well inside a polygon that spans more than 180 degrees of longitude.
# The member is at longitude 3, latitude -29. Moving the polygon's easternmost vertex further east only enlarges it:
#   easternmost vertex at 100: member
#   easternmost vertex at 175:
set -euo pipefail

folder=$(mktemp -d)
server=
trap '[ -z "$server" ] || kill "$server"; wait; rm -rf "$folder"' EXIT
micromamba create -q -y -p "$folder/env" -c conda-forge valkey-server=9.1.0 >/dev/null
"$folder/env/bin/valkey-server" --port 0 --unixsocket "$folder/socket" --save '' --dir "$folder" >/dev/null &
server=$!
for _ in $(seq 100); do [ -S "$folder/socket" ] || sleep 0.1; done
valkey() { "$folder/env/bin/valkey-cli" -s "$folder/socket" "$@"; }

valkey GEOADD places 3 -29 member >/dev/null
for east in 100 175; do
  echo "easternmost vertex at $east:" $(valkey GEOSEARCH places BYPOLYGON 5 6 47 -5 -53 -120 -63 82 -73 "$east" 0)
done | tee "$folder/seen"
diff "$folder/seen" - <<'SEEN' || { echo "this has changed" >&2; exit 1; }
easternmost vertex at 100: member
easternmost vertex at 175:
SEEN
