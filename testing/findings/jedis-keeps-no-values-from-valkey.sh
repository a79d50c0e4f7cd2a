#!/usr/bin/env bash
# Jedis 8.0.2 and Valkey 8.1 (Debian 13's valkey-server), both with their defaults.
# Jedis implements client-side caching with CLIENT TRACKING, which Valkey supports. However, Jedis checks the server's
# name and version and rejects the connection, even if Valkey is configured to identify itself as Redis:
#   valkey 8.1.1: CLIENT TRACKING ON answered OK
#   with a cache: Client side caching is only supported with 'Redis 7.4' or later.
#   redis 7.2.4 (extended-redis-compatibility yes): the same two answers
# Needs root, to install Debian 13 into a directory with debootstrap.
set -euo pipefail

folder=$(mktemp -d)
port=7991
server=
stop() {
  [ -z "$server" ] || kill "$server" 2>/dev/null || true
  wait 2>/dev/null || true
  umount "$folder/debian/proc" 2>/dev/null || true
  rm -rf --one-file-system "$folder"
}
trap stop EXIT
debootstrap --variant=minbase trixie "$folder/debian" >"$folder/log"
mount -t proc proc "$folder/debian/proc"
printf '#!/bin/sh\nexit 101\n' >"$folder/debian/usr/sbin/policy-rc.d"
chmod +x "$folder/debian/usr/sbin/policy-rc.d"
chroot "$folder/debian" env DEBIAN_FRONTEND=noninteractive apt-get install -y -q valkey-server >>"$folder/log" 2>&1

cat >"$folder/pom.xml" <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>redis.clients</groupId><artifactId>jedis</artifactId><version>8.0.2</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
mvn -q -ntp -f "$folder/pom.xml" org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory="$folder/lib" >/dev/null

cat >"$folder/Finding.java" <<'JAVA'
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.csc.CacheConfig;

class Finding {
    public static void main(String[] arguments) {
        int port = Integer.parseInt(arguments[0]);
        DefaultJedisClientConfig resp3 = DefaultJedisClientConfig.builder().resp3().build();
        try (Jedis jedis = new Jedis(new HostAndPort("127.0.0.1", port), resp3)) {
            byte[] answer = (byte[]) jedis.sendCommand(Protocol.Command.CLIENT, "TRACKING", "ON");
            System.out.println("CLIENT TRACKING ON answered " + new String(answer));
        }
        try (RedisClient client = RedisClient.builder()
                .hostAndPort("127.0.0.1", port)
                .clientConfig(resp3)
                .cacheConfig(CacheConfig.builder().maxSize(10).build())
                .build()) {
            client.get("key");
            System.out.println("with a cache: answered");
        } catch (RuntimeException e) {
            System.out.println("with a cache: " + e.getMessage());
        }
    }
}
JAVA
javac -d "$folder" -cp "$folder/lib/*" "$folder/Finding.java"

seen() {
  chroot "$folder/debian" valkey-server --port $port --bind 127.0.0.1 --save "" "$@" >"$folder/valkey.log" &
  server=$!
  until grep -q 'Ready to accept connections' "$folder/valkey.log"; do kill -0 $server; sleep 0.1; done
  {
    chroot "$folder/debian" valkey-cli -p $port HELLO | sed -n '2p;4p' | paste -sd ' '
    java -cp "$folder:$folder/lib/*" Finding $port
  } | tee -a "$folder/seen"
  kill $server
  wait $server || true
  server=
}
seen
seen --extended-redis-compatibility yes
diff "$folder/seen" - <<'SEEN' || { echo "this has changed" >&2; exit 1; }
valkey 8.1.1
CLIENT TRACKING ON answered OK
with a cache: Client side caching is only supported with 'Redis 7.4' or later.
redis 7.2.4
CLIENT TRACKING ON answered OK
with a cache: Client side caching is only supported with 'Redis 7.4' or later.
SEEN
