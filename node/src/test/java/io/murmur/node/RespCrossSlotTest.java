package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests transactions, scripts and multi-key commands whose keys are in different slots. */
@Timeout(60)
class RespCrossSlotTest {

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b", "c");

    private final List<RespClient> clients = new ArrayList<>();

    @BeforeEach
    void connect() throws Exception {
        for (String node : List.of("a", "b", "c", "a", "b", "c")) {
            clients.add(new RespClient(CLUSTER.get().node(node).respPort()));
        }
    }

    @AfterEach
    void close() throws IOException {
        for (RespClient client : clients) {
            client.close();
        }
    }

    /** Runs commands that are separated by semicolons, and returns the last reply. */
    private String run(int client, String commands) throws IOException {
        String reply = "";
        for (String command : commands.split("; ")) {
            reply = clients.get(client).run(command);
        }
        return reply;
    }

    private String eval(String script) throws IOException {
        return clients.getFirst().execute("EVAL", script, "0");
    }

    @Test
    void readersNeverSeePartOfAWrite() throws Exception {
        run(0, "MSET a 0 b 0 name0 v");
        for (int round = 0; round < 10; round++) {
            run(0, "MULTI; INCR a; PING; INCR b");
            run(1, "MULTI; GET a; GET b");
            clients.get(0).send("EXEC");
            clients.get(2).send("MSET", "a", "100", "b", "100");
            clients.get(3).send("RENAME", "name" + round, "name" + (round + 1));

            assertThat(run(4, "MURMUR WITH READ serial EXISTS name" + round + " name" + (round + 1)))
                    .isEqualTo("1");
            assertThat(run(1, "EXEC")).matches("\\[(.*), \\1]");
            assertThat(clients.get(0).receive()).matches("\\[(\\d+), PONG, \\1]");
            assertThat(clients.get(2).receive()).isEqualTo("OK");
            assertThat(clients.get(3).receive()).isEqualTo("OK");
        }
    }

    @Test
    void watchGuardsOtherSlotsAndDatabases() throws Exception {
        assertThat(run(0, "WATCH a; MULTI; SET b 1; SELECT 3; SET c 1; EXEC")).isEqualTo("[OK, OK, OK]");
        assertThat(run(0, "SET d 1; DEL d; WATCH d; SELECT 0; WATCH a b; MULTI; SELECT 3; EXEC"))
                .isEqualTo("[OK]");
        run(0, "WATCH c; SELECT 0; WATCH a");
        assertThat(run(1, "SELECT 3; INCR c")).isEqualTo("2");

        assertThat(run(0, "MULTI; DEL b; EXEC")).isEqualTo("nil");
        assertThat(run(0, "EXISTS b")).isEqualTo("1");
    }

    @Test
    void concurrentScriptsDeriveKeysFromACounter() throws Exception {
        String add = "local id = redis.call('INCR', KEYS[1]) redis.call('RPUSH', KEYS[2], id)"
                + " return redis.call('INCR', 'job:' .. id)";
        String take = "return redis.call('DEL', 'job:' .. redis.call('LPOP', KEYS[2]))";
        for (String script : List.of(add, add, take, add, take, take)) {
            for (RespClient client : clients) {
                client.send("EVAL", script, "2", "id", "wait");
            }
            for (RespClient client : clients) {
                assertThat(client.receive()).isEqualTo("1");
            }
        }
        assertThat(run(0, "KEYS *")).isEqualTo("[\"id\"]");
    }

    @Test
    void scriptFollowsAChainOfUndeclaredKeys() throws Exception {
        assertThat(eval("for i = 1, 40 do redis.call('SET', i, i + 1) end")).isEqualTo("nil");

        assertThat(eval("local at = 1 for i = 1, 40 do at = redis.call('GET', at) + 0 end return at"))
                .isEqualTo("41");
    }

    @Test
    void pipelineSeesUndeclaredWriteUnderPcall() throws Exception {
        RespClient client = clients.getFirst();
        for (int round = 1; round <= 2; round++) {
            client.send("EVAL", "return pcall(redis.call, 'INCR', 'b') and 1 or 0", "1", "a");
            client.send("GET", "b");

            assertThat(client.receive()).isEqualTo("1");
            assertThat(client.receive()).isEqualTo("\"" + round + "\"");
        }
    }

    @Test
    @Tag("slow")
    void pipelinedScriptsRunInOrderAndFailSeparately() throws Exception {
        String script = "local value for i = 2, ARGV[1] do value = value or ('x'):rep(2000):rep(2000)"
                + " redis.call('SET', i, value) end return redis.call('INCR', 'b')";
        // The first error comes from Lua. The second aborts the transaction, which writes too much.
        Map<Integer, String> invalid = Map.of(20, "text", 60, "30");
        RespClient client = clients.getFirst();
        for (int index = 0; index < 150; index++) {
            client.send("EVAL", script, "1", "a", invalid.getOrDefault(index, "1"));
        }
        client.send("GET", "b");

        int count = 0;
        for (int index = 0; index < 150; index++) {
            assertThat(client.receive()).matches(invalid.containsKey(index) ? ".*ERR.*" : String.valueOf(++count));
        }
        assertThat(client.receive()).isEqualTo("\"148\"");
    }

    @Test
    @Tag("soak")
    void rejectsTransactionThatReadsTooManyBytes() throws Exception {
        String value = "x".repeat(1 << 20);
        for (int key = 1; key <= 129; key++) {
            assertThat(run(0, "SET " + key + " " + value)).isEqualTo("OK");
        }

        assertThat(eval("for i = 1, 129 do redis.call('DEL', i) end")).contains("too large");
        assertThat(eval("return redis.call('DEL', 1, 129)")).isEqualTo("2");
    }

    @Test
    void transactionFindsScriptsByDigest() throws Exception {
        String sha1 = run(0, "SCRIPT LOAD return(7)").replace("\"", "");
        assertThat(run(1, "MULTI; EVALSHA " + sha1 + " 1 a; EXEC")).isEqualTo("[7]");

        sha1 = eval("return redis.sha1hex('return(8)')").replace("\"", "");
        assertThat(run(1, "MULTI; EVAL return(8) 1 a; EVALSHA " + sha1 + " 1 a; EXEC"))
                .isEqualTo("[8, 8]");
    }

    @Test
    void movesPopsAndStoresAcrossSlots() throws Exception {
        assertThat(run(0, "RPUSH a 1 2 3; BLMOVE a b RIGHT LEFT 0; BLPOP absent b a 0"))
                .isEqualTo("[\"b\", \"3\"]");
        assertThat(run(1, "MSETNX w1 2 w2 1; SORT a BY w* STORE c; LMPOP 2 b c LEFT"))
                .isEqualTo("[\"c\", [\"2\"]]");
        assertThat(run(2, "SADD s x y; SMOVE s t x; SUNIONSTORE u s t")).isEqualTo("2");
    }

    @Test
    void rejectsOversizedTransactionBeforeWriting() throws Exception {
        assertThat(eval("local value = ('x'):rep(1024):rep(1024) for i = 1, 81 do redis.call('SET', i, value) end"))
                .contains("can write at most 80 MiB");
        assertThat(run(0, "EXISTS 1 81")).isEqualTo("0");
    }

    @Test
    void scriptListsKeysIncludingItsOwnWrites() throws Exception {
        run(0, "MSET kept 1 deleted 1 other 1; SELECT 1; SET elsewhere 1; SELECT 0");
        String writes = "redis.call('DEL', 'deleted') redis.call('SET', 'added', 1) ";
        String scan = """
                local cursor, found = '0', {}
                repeat
                  local page = redis.call('SCAN', cursor, 'MATCH', '*e[dp]*', 'TYPE', 'string')
                  cursor = page[1]
                  for _, key in ipairs(page[2]) do table.insert(found, key) end
                until cursor == '0'
                """;
        String script = writes + scan + "table.sort(found) local all = redis.call('KEYS', '*') table.sort(all)"
                + " return {found, all, redis.call('DBSIZE')}";

        assertThat(clients.getFirst().execute("EVAL", script, "2", "kept", "deleted"))
                .isEqualTo("[[\"added\", \"kept\"], [\"added\", \"kept\", \"other\"], 3]");
        assertThat(eval("redis.call('DEL', 'added', 'kept', 'other') local none = redis.call('RANDOMKEY')"
                        + " redis.call('SET', 'last', 1) return {none, redis.call('RANDOMKEY')}"))
                .isEqualTo("[nil, \"last\"]");
    }

    @Test
    void serialListingDoesNotWaitForTheScriptsOwnLocks() throws Exception {
        run(0, "MSET a 1 b 2; MURMUR LEVEL READ serial");

        assertThat(clients.getFirst()
                        .execute("EVAL", "redis.call('INCR', 'a') return #redis.call('KEYS', '*')", "2", "a", "b"))
                .isEqualTo("2");
    }

    @Test
    @Tag("slow")
    void scriptDeletesTheKeysThatItScans() throws Exception {
        eval("for i = 1, 2000 do redis.call('SET', '{tag}' .. i, 1) redis.call('SET', i, 1) end");

        assertThat(eval("""
                local cursor, deleted = '0', 0
                repeat
                  local page = redis.call('SCAN', cursor, 'COUNT', 100)
                  cursor = page[1]
                  for _, key in ipairs(page[2]) do deleted = deleted + redis.call('DEL', key) end
                until cursor == '0'
                return {deleted, redis.call('DBSIZE')}
                """)).isEqualTo("[4000, 0]");
    }

    @Test
    void concurrentScriptsLockChainsInOppositeOrder() throws Exception {
        eval("for i = 1, 30 do redis.call('HSET', i, 'up', i + 1, 'down', i - 1) end");
        String walk = "local at = ARGV[1] for i = 1, 30 do redis.call('HINCRBY', at, 'visits', 1)"
                + " at = redis.call('HGET', at, ARGV[2]) end return at";
        for (int index = 0; index < clients.size(); index++) {
            clients.get(index).send("EVAL", walk, "0", index % 2 == 0 ? "1" : "30", index % 2 == 0 ? "up" : "down");
        }
        for (int index = 0; index < clients.size(); index++) {
            assertThat(clients.get(index).receive()).isEqualTo(index % 2 == 0 ? "\"31\"" : "\"0\"");
        }
        assertThat(run(0, "HGET 15 visits")).isEqualTo("\"6\"");
    }
}
