#!/usr/bin/env bash
# Redisson 4.8.0 with default settings, against a master and a replica (Redis 7.0).
# If the master takes more than 3 s to reply, Redisson retries the command that acquires an RLock. Both attempts take
# effect, so the hold count is 2. One unlock() then leaves the lock held, and other clients wait until its 30 s lease
# expires.
#   taken 2 times
#   after unlock: taken 1 times
# Workaround: call unlock() until isHeldByCurrentThread() returns false.
set -euo pipefail

folder=$(mktemp -d)
servers=()
trap 'kill "${servers[@]}"; rm -rf "$folder"' EXIT
master=$((20000 + RANDOM % 10000))
replica=$((master + 1))
redis-server --port $master --save '' --dir "$folder" >/dev/null &
servers+=($!)
redis-server --port $replica --save '' --dir "$folder" --dbfilename replica.rdb --replicaof 127.0.0.1 $master >/dev/null &
servers+=($!)
until redis-cli -p $replica INFO replication 2>/dev/null | grep -q master_link_status:up; do :; done

cat >"$folder/pom.xml" <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.redisson</groupId><artifactId>redisson</artifactId><version>4.8.0</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>2.0.20</version></dependency>
  </dependencies>
</project>
POM
mvn -q -ntp -f "$folder/pom.xml" org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory="$folder/lib" >/dev/null

cat >"$folder/Finding.java" <<'JAVA'
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

class Finding {
    public static void main(String[] ports) throws Exception {
        Config config = new Config();
        config.useMasterSlaveServers()
                .setMasterAddress("redis://127.0.0.1:" + ports[0])
                .addSlaveAddress("redis://127.0.0.1:" + ports[1]);
        RedissonClient redisson = Redisson.create(config);
        RLock lock = redisson.getLock("lock");
        lock.lock();
        lock.unlock();
        new ProcessBuilder("redis-cli", "-p", ports[0], "CLIENT", "PAUSE", "5000").start().waitFor();
        lock.lock();
        System.out.println("taken " + lock.getHoldCount() + " times");
        lock.unlock();
        System.out.println("after unlock: taken " + lock.getHoldCount() + " times");
        redisson.shutdown();
    }
}
JAVA
seen=$(java -cp "$folder/lib/*" "$folder/Finding.java" $master $replica)
echo "$seen"
grep -qx "taken 2 times" <<<"$seen"
grep -qx "after unlock: taken 1 times" <<<"$seen"
