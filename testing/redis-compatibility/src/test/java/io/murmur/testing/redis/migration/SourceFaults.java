package io.murmur.testing.redis.migration;

import static io.murmur.fixtures.RedisDeployment.MASTER_NAME;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import io.murmur.fixtures.RedisDeployment;
import io.murmur.fixtures.RedisRelease;
import java.io.IOException;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Breaks and reconfigures a source. Each method returns when the source works again. */
final class SourceFaults {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final RedisDeployment source;

    SourceFaults(RedisDeployment source) {
        this.source = source;
    }

    /** Returns a numeric field of a server's {@code INFO}. */
    long info(int port, String field) {
        Matcher matcher = Pattern.compile("\n" + field + ":(\\d+)").matcher(source.run(port, "INFO"));
        assertThat(matcher.find()).as(field).isTrue();
        return Long.parseLong(matcher.group(1));
    }

    /** Closes all replication links, and waits until each has been resumed from the backlog. */
    void breakLinks() {
        for (int master : source.masters()) {
            long resumed = info(master, "sync_partial_ok");
            long links = Long.parseLong(source.run(master, "CLIENT KILL TYPE replica"));
            assertThat(links).isPositive();
            Await.until("the links are resumed", TIMEOUT, () -> info(master, "sync_partial_ok") >= resumed + links);
        }
    }

    /** Kills a master after its replica has received everything, and waits for the promotion. Nothing may write. */
    void crash(int master) {
        int replica = source.replicaOf(master);
        Await.until(
                "the replica has caught up",
                TIMEOUT,
                () -> info(replica, "master_repl_offset") == info(master, "master_repl_offset"));
        source.kill(master);
        source.awaitReply(replica, "INFO replication", "role:master");
        if (source.isCluster()) {
            awaitAgreement();
        } else {
            source.awaitReply(source.sentinelPort(), "SENTINEL GET-MASTER-ADDR-BY-NAME " + MASTER_NAME, "" + replica);
        }
    }

    /** Makes a master and its replica swap roles. With Sentinel, the last writes of the old master are lost. */
    void failOver(int master) {
        int replica = source.replicaOf(master);
        if (source.isCluster()) {
            assertThat(source.run(replica, "CLUSTER FAILOVER")).isEqualTo("OK");
        } else {
            source.awaitReply(source.sentinelPort(), "SENTINEL FAILOVER " + MASTER_NAME, "OK");
        }
        source.awaitReply(master, "INFO replication", "master_link_status:up");
        if (source.isCluster()) {
            awaitAgreement();
        } else {
            source.awaitReply(source.sentinelPort(), "SENTINEL REPLICAS " + MASTER_NAME, "status\", \"ok\"");
        }
    }

    /** Moves a master's lowest slots key by key, with {@code redis-cli}. */
    void reshard(int from, int to, int slots) throws IOException {
        source.cli("--cluster reshard 127.0.0.1:%d --cluster-from %s --cluster-to %s --cluster-slots %d --cluster-yes"
                .formatted(from, id(from), id(to), slots)
                .split(" "));
        awaitAgreement();
    }

    /** Moves a range of slots with the atomic slot migration of Redis 8.8 or Valkey 9.1. */
    void migrateSlots(int from, int to, int first, int last) {
        startSlotMigration(from, to, first, last);
        awaitSlotMigration(from, to, last);
    }

    void startSlotMigration(int from, int to, int first, int last) {
        String range = first + " " + last;
        String reply = source.release() == RedisRelease.VALKEY_9_1
                ? source.run(from, "CLUSTER MIGRATESLOTS SLOTSRANGE " + range + " NODE " + id(to))
                : source.run(to, "CLUSTER MIGRATION IMPORT " + range);
        assertThat(reply).doesNotStartWith("(error)");
    }

    void awaitSlotMigration(int from, int to, int last) {
        Await.until(
                "the slots have moved",
                TIMEOUT,
                () -> source.run(from, "CLUSTER SLOTS").contains(last + ", [\"127.0.0.1\", " + to));
        awaitAgreement();
    }

    /** Adds a master without slots, and returns its port. */
    int addShard() throws IOException {
        int seed = source.master();
        int added = source.startServer();
        source.cli("--cluster", "add-node", "127.0.0.1:" + added, "127.0.0.1:" + seed);
        awaitAgreement();
        return added;
    }

    /** Removes and kills a server that has no slots. */
    void remove(int port) throws IOException {
        source.cli("--cluster", "del-node", "127.0.0.1:" + source.master(), id(port));
        source.kill(port);
    }

    private String id(int port) {
        return source.run(port, "CLUSTER MYID").replace("\"", "");
    }

    private void awaitAgreement() {
        for (int port : source.ports()) {
            source.awaitReply(port, "CLUSTER INFO", "cluster_state:ok");
            for (int other : source.ports()) {
                source.awaitReply(port, "CLUSTER NODES", id(other));
            }
        }
        Await.until("the servers agree on the slots", TIMEOUT, () -> {
            try {
                return source.cli("--cluster", "check", "127.0.0.1:" + source.master())
                        .contains("All nodes agree");
            } catch (IOException notYet) {
                return false;
            }
        });
    }
}
