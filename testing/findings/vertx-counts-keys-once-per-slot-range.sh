#!/usr/bin/env bash
# Vert.x Redis client 5.2.3, Valkey 9.1.0: the cluster client sends DBSIZE and KEYS once for each slot range, not once
# for each master. A master with two ranges, as after resharding, reports each of its keys twice.
# Output seen, with one key in the cluster: DBSIZE 2, KEYS [b, b]
# Needs a JDK 17 or newer, Maven and micromamba.
set -euo pipefail
folder=$(mktemp -d)
trap 'kill $(jobs -p); wait; rm -rf "$folder"' EXIT
cd "$folder"

micromamba create -q -y -p "$folder/valkey" -c conda-forge valkey-server=9.1.0 >/dev/null
cat >pom.xml <<'END'
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.vertx</groupId><artifactId>vertx-redis-client</artifactId><version>5.2.3</version></dependency>
  </dependencies>
</project>
END
mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory=lib

cli() { valkey/bin/valkey-cli -p "$@"; }
# await TEXT PORT COMMAND...: waits until the reply contains the text.
await() {
  for _ in {1..300}; do
    [[ $(cli "${@:2}" 2>&1) != *"$1"* ]] || return 0
    sleep 0.1
  done
  return 1
}
for port in 4711 4712; do
  valkey/bin/valkey-server --bind 127.0.0.1 --port $port --save '' --cluster-enabled yes \
    --cluster-config-file $port.conf >$port.log &
  await PONG $port ping
done
{
  cli 4711 cluster addslotsrange 0 4999 10000 16383
  cli 4712 cluster addslotsrange 5000 9999
  cli 4711 cluster meet 127.0.0.1 4712
  await cluster_state:ok 4711 cluster info
  await cluster_state:ok 4712 cluster info
  cli 4711 set b value
} >/dev/null

cat >Count.java <<'END'
import io.vertx.core.Vertx;
import io.vertx.redis.client.*;

public class Count {
    public static void main(String[] arguments) {
        Vertx vertx = Vertx.vertx();
        try {
            RedisAPI redis = RedisAPI.api(Redis.createClient(vertx,
                    new RedisOptions().setType(RedisClientType.CLUSTER).addConnectionString("redis://127.0.0.1:4711")));
            System.out.println("DBSIZE " + redis.dbsize().await() + ", KEYS " + redis.keys("*").await());
        } finally {
            vertx.close().await();
        }
    }
}
END
output=$(java -cp 'lib/*' Count.java)
echo "$output"
[ "$output" = 'DBSIZE 2, KEYS [b, b]' ]
