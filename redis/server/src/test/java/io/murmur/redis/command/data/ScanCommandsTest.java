package io.murmur.redis.command.data;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Slots;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ScanCommandsTest {

    private CommandLine commands = new CommandLine();

    private void set(String prefix, int count) {
        for (int i = 0; i < count; i++) {
            commands.execute("SET " + prefix + i + " v");
        }
    }

    /** A parsed SCAN reply. */
    private record ScanReply(String cursor, List<String> keys) {}

    private ScanReply scan(String cursor, String... options) {
        return scanWith("SCAN", cursor, options);
    }

    private ScanReply scanWith(String command, String cursor, String... options) {
        List<String> words = new ArrayList<>(List.of(command, cursor));
        words.addAll(List.of(options));
        Reply.Array items = (Reply.Array) commands.send(CommandRequest.of(words.toArray(String[]::new)));
        List<String> keys = ((Reply.Array) items.items().get(1))
                .items().stream().map(ScanCommandsTest::text).toList();
        return new ScanReply(text(items.items().get(0)), keys);
    }

    private static String text(Reply reply) {
        return new String(((Reply.Bulk) reply).bytes(), ISO_8859_1);
    }

    private List<String> scanAll(String... options) {
        return scanAllWith("SCAN", options);
    }

    private List<String> scanAllWith(String command, String... options) {
        List<String> all = new ArrayList<>();
        String cursor = "0";
        do {
            ScanReply answer = scanWith(command, cursor, options);
            all.addAll(answer.keys());
            cursor = answer.cursor();
        } while (!cursor.equals("0"));
        return all;
    }

    private static Set<String> names(String prefix, int count) {
        Set<String> names = new HashSet<>();
        for (int i = 0; i < count; i++) {
            names.add(prefix + i);
        }
        return names;
    }

    @ParameterizedTest
    @ValueSource(strings = {"1", "3", "10", "64", "100", "1000", "1000000"})
    void scanReturnsEveryKey(String count) {
        set("key:", 500);

        assertThat(scanAll("COUNT", count)).hasSize(500).containsAll(names("key:", 500));
    }

    @Test
    void clusterScanCursorHashesToItsSlot() {
        set("key:", 50);
        set("{tag}", 200);

        assertThat(scanAllWith("CLUSTERSCAN", "COUNT", "7"))
                .containsAll(names("key:", 50))
                .containsAll(names("{tag}", 200));
        int slot = Slots.of("tag".getBytes(ISO_8859_1));
        assertThat(scanAllWith("CLUSTERSCAN", "SLOT", String.valueOf(slot), "COUNT", "7"))
                .hasSize(200)
                .containsAll(names("{tag}", 200));
        String cursor = scanWith("CLUSTERSCAN", "0", "SLOT", String.valueOf(slot), "COUNT", "7")
                .cursor();
        assertThat(Slots.of(cursor.getBytes(ISO_8859_1))).isEqualTo(slot);
        for (int each = 0; each < Slots.COUNT; each++) {
            assertThat(KeyScanCursor.parseTagged(
                            new KeyScanCursor(each, 5).tagged().getBytes(ISO_8859_1)))
                    .isEqualTo(new KeyScanCursor(each, 5));
        }
        assertThat(commands.execute("CLUSTERSCAN 0 SLOT 16384")).isEqualTo("(error) ERR Invalid or out of range slot");
        assertThat(commands.execute("CLUSTERSCAN m1-{x}-5")).isEqualTo("(error) ERR invalid cursor");
    }

    @ParameterizedTest
    @ValueSource(strings = {"1", "10", "100"})
    void paginatesLargeSlot(String count) {
        set("{tag}", 500);

        List<String> found = scanAll("COUNT", count);

        assertThat(found).hasSize(500).containsAll(names("{tag}", 500));
        assertThat(commands.keyspace.pages).isNotEmpty().allMatch(page -> page <= 100);
    }

    @Test
    void repliesAtStartOfSlotAfterManyEmptyPages() {
        for (int i = 0; i < 1400; i++) {
            commands.execute("SET {tag}" + i + " v PX 1");
        }
        commands.keyspace.advanceClock(1);
        commands.execute("SET foo v"); // in a later slot

        ScanReply first = scan("0");
        assertThat(first.keys()).isEmpty();

        commands = new CommandLine(commands.keyspace);
        assertThat(scan(first.cursor())).isEqualTo(new ScanReply("0", List.of("foo")));
    }

    @ParameterizedTest
    @CsvSource({"SCAN 0, 1", "SCAN 0 MATCH key:1*, 1", "KEYS *, 1", "RANDOMKEY, 2"})
    void listsFewKeysWithFewPages(String command, int maxPages) {
        set("key:", 14);

        assertThat(commands.execute(command)).contains("key:");
        assertThat(commands.keyspace.pages).hasSizeBetween(1, maxPages);
    }

    @Test
    void resumesCursorOnAnotherNode() {
        set("{tag}", 300);
        ScanReply first = scan("0", "COUNT", "100");
        assertThat(first.cursor()).isNotEqualTo("0");

        commands = new CommandLine(commands.keyspace);
        Set<String> found = new HashSet<>(first.keys());
        ScanReply second = scan(first.cursor(), "COUNT", "100");
        found.addAll(second.keys());

        assertThat(found).hasSize(200);
    }

    @Test
    void restartsSlotWhenCursorKeyIsDeleted() {
        set("{tag}", 300);
        ScanReply first = scan("0", "COUNT", "100");
        commands.execute("DEL " + String.join(" ", first.keys()));

        commands = new CommandLine(commands.keyspace);
        Collection<String> rest = scan(first.cursor(), "COUNT", "1000").keys();

        assertThat(rest).hasSize(200).doesNotContainAnyElementsOf(first.keys());
    }

    @Test
    void returnsStableKeysDespiteConcurrentWrites() {
        set("{tag}stays", 300);
        Set<String> found = new HashSet<>();
        String cursor = "0";
        int round = 0;
        do {
            ScanReply answer = scan(cursor, "COUNT", "10");
            found.addAll(answer.keys());
            cursor = answer.cursor();
            commands.execute("SET {tag}goes" + round + " v");
            commands.execute("DEL {tag}goes" + (round - 2));
            round++;
        } while (!cursor.equals("0"));

        assertThat(found).containsAll(names("{tag}stays", 300));
    }

    @Test
    void scanFiltersByPatternAndType() {
        set("a:", 100);
        set("b:", 100);

        assertThat(scanAll("MATCH", "a:1*", "COUNT", "1000"))
                .containsExactlyInAnyOrder(
                        "a:1", "a:10", "a:11", "a:12", "a:13", "a:14", "a:15", "a:16", "a:17", "a:18", "a:19");
        assertThat(scanAll("TYPE", "string")).hasSize(200);
        assertThat(scanAll("TYPE", "list")).isEmpty();
        assertThat(scanAll("TYPE", "stream")).isEmpty();
        assertThat(commands.execute("SCAN 0 MATCH x* COUNT 100000")).isEqualTo("[\"0\", []]");
    }

    /** The TYPE filter finds the same keys regardless of COUNT. */
    @ParameterizedTest
    @ValueSource(strings = {"1", "100", "100000"})
    void scanFiltersByCollectionType(String count) {
        set("{tag}", 1100);
        set("key:", 100);
        commands.execute("HSET {tag}hash a 1");
        commands.execute("SADD {tag}set a");
        commands.execute("ZADD sorted 1 a");
        commands.execute("RPUSH list a");
        commands.execute("RPUSH another a");

        assertThat(scanAll("COUNT", count, "TYPE", "hash")).containsExactly("{tag}hash");
        assertThat(scanAll("COUNT", count, "TYPE", "SET")).containsExactly("{tag}set");
        assertThat(scanAll("COUNT", count, "TYPE", "zset")).containsExactly("sorted");
        assertThat(scanAll("COUNT", count, "TYPE", "list")).containsExactlyInAnyOrder("list", "another");
        assertThat(scanAll("COUNT", count, "TYPE", "list", "MATCH", "l*")).containsExactly("list");
        assertThat(scanAll("COUNT", count, "TYPE", "string")).hasSize(1200);
        assertThat(commands.keyspace.pages).isNotEmpty().allMatch(page -> page <= 1000);
    }

    @Test
    void cursorsFitIn53Bits() {
        commands.execute("SET {yR} first"); // in the last slots
        set("key:", 2000);
        String cursor = "0";
        do {
            cursor = scan(cursor, "COUNT", "5").cursor();
            assertThat(Long.parseLong(cursor)).isBetween(0L, (1L << 53) - 1);
        } while (!cursor.equals("0"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SCAN x -> ERR invalid cursor",
                "SCAN -1 -> ERR invalid cursor",
                "SCAN 9007199254740992 -> ERR invalid cursor",
                "SCAN 0 COUNT 0 -> ERR syntax error",
                "SCAN 0 COUNT x -> ERR value is not an integer or out of range",
                "SCAN 0 COUNT -> ERR syntax error",
                "SCAN 0 FOO bar -> ERR syntax error",
                "FLUSHALL NOW -> ERR syntax error",
                "FLUSHALL SYNC ASYNC -> ERR syntax error"
            })
    void rejectsInvalidArguments(String line) {
        String[] parts = line.split(" -> ");

        assertThat(commands.execute(parts[0])).isEqualTo("(error) " + parts[1]);
    }

    @Test
    void keysAreCountedListedAndDeleted() {
        assertThat(commands.execute("DBSIZE")).isEqualTo("0");
        assertThat(commands.execute("KEYS *")).isEqualTo("[]");
        assertThat(commands.execute("RANDOMKEY")).isEqualTo("nil");
        set("{tag}", 600);
        set("key:", 600);
        commands.execute("SET short v PX 10");
        assertThat(commands.execute("DBSIZE")).isEqualTo("1201");
        commands.keyspace.advanceClock(10);
        assertThat(commands.execute("DBSIZE")).isEqualTo("1200");
        assertThat(((Reply.Array) commands.send(CommandRequest.of("KEYS", "*"))).items())
                .hasSize(1200);
        assertThat(commands.execute("KEYS key:7")).isEqualTo("[\"key:7\"]");
        assertThat(commands.execute("FLUSHDB ASYNC")).isEqualTo("OK");
        assertThat(commands.execute("DBSIZE")).isEqualTo("0");
        set("key:", 5);
        assertThat(commands.execute("FLUSHALL")).isEqualTo("OK");
        assertThat(commands.execute("RANDOMKEY")).isEqualTo("nil");
    }

    @Test
    void randomKeyCanReturnEveryKey() {
        commands.execute("SET foo 1");
        commands.execute("SET bar 1");
        Set<String> returned = new HashSet<>();
        for (int i = 0; i < 100; i++) {
            returned.add(commands.execute("RANDOMKEY"));
        }

        assertThat(returned).containsExactlyInAnyOrder("\"foo\"", "\"bar\"");
    }

    @Test
    void rejectsOversizedKeysReply() {
        String filler = "x".repeat(60_000);
        set(filler, 280);

        assertThat(commands.execute("KEYS *"))
                .startsWith("(error) ERR KEYS matched more than 16 MiB of keys; use SCAN");
        assertThat(commands.execute("KEYS *11")).doesNotStartWith("(error)");
    }

    @Test
    void repliesWithFirstFailure() {
        set("key:", 100);
        commands.keyspace.failListsWith("MURMUR unavailable");

        for (String line : List.of("DBSIZE", "KEYS *", "SCAN 0", "RANDOMKEY", "FLUSHALL")) {
            assertThat(commands.execute(line)).isEqualTo("(error) MURMUR unavailable");
        }
    }
}
