#!/usr/bin/env bash
# Celery 5.6.3 with kombu 5.6.2, redis-py 7.4.0 and Redis 8.8.0 (conda-forge; needs micromamba). Celery retries a
# publish after a temporary server error. If it is the application's first publish, the retry raises AttributeError
# although the server has recovered, and the task is not queued:
#   first publish: AttributeError: 'NoneType' object has no attribute 'client'; 0 queued
#   later publish: sent; 2 queued
set -euo pipefail

folder=$(mktemp -d)
server=
trap '[ -z "$server" ] || kill "$server"; wait; rm -rf "$folder"' EXIT
micromamba create -q -y -p "$folder/env" -c conda-forge python=3.12 celery=5.6.3 kombu=5.6.2 redis-py=7.4.0 redis-server=8.8.0
"$folder/env/bin/redis-server" --port 0 --unixsocket "$folder/socket" --save '' --dir "$folder" >/dev/null &
server=$!
for _ in $(seq 100); do [ -S "$folder/socket" ] || sleep 0.1; done

cat >"$folder/publish.py" <<'PYTHON'
import sys

import redis
from celery import Celery

socket, case = sys.argv[1:]
server = redis.Redis(unix_socket_path=socket)
app = Celery(broker=f"redis+socket://{socket}")
if case == "later":
    app.send_task("job")
# Redis rejects writes until Celery has seen the first error.
server.config_set("min-replicas-to-write", 1)
try:
    app.send_task("job", retry_policy={"errback": lambda *_: server.config_set("min-replicas-to-write", 0)})
    outcome = "sent"
except AttributeError as error:
    outcome = f"AttributeError: {error}"
print(f"{case} publish: {outcome}; {server.llen('celery')} queued")
PYTHON
seen=$(for case in first later; do "$folder/env/bin/python" "$folder/publish.py" "$folder/socket" $case; done)
echo "$seen"
[ "$seen" = "$(sed -n 's/^#   //p' "$0")" ]
