package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.ElementList;
import io.murmur.datatypes.page.PageCounter;
import io.murmur.datatypes.page.PageStore;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MemoryPages;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests commands on paged collections through a node that did not write them, and so must fetch their pages. */
@Timeout(120)
class RespLargeCollectionsTest {

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b");

    private static final Key LIST = new Key("default", "list".getBytes(StandardCharsets.UTF_8));
    private static final AtomicLong IDS = new AtomicLong();

    private RespClient writer;
    private RespClient client;

    @BeforeEach
    void connect() throws Exception {
        writer = new RespClient(CLUSTER.get().node("a").respPort());
        client = new RespClient(CLUSTER.get().node("b").respPort());
    }

    @AfterEach
    void close() throws Exception {
        writer.close();
        client.close();
        assertThat(CLUSTER.get().node("b").engine().pages().reservedBytes()).isZero();
    }

    /** Adds distinct elements of the given length with one command. */
    private void fill(String command, String key, int count, int length) throws IOException {
        List<String> words = new ArrayList<>(List.of(command, key));
        for (int index = 0; index < count; index++) {
            words.add(element(index, length));
        }
        assertThat(writer.execute(words.toArray(String[]::new))).matches("\\d+");
    }

    private static String element(int index, int length) {
        return ("%0" + length + "d").formatted(index);
    }

    private static String reply(int index, int length) {
        return '"' + element(index, length) + '"';
    }

    /** Runs commands that are separated by semicolons, and returns the last reply. */
    private String run(String commands) throws IOException {
        String reply = "";
        for (String command : commands.split("; ")) {
            reply = client.run(command);
        }
        return reply;
    }

    @Test
    void searchesPolygonThatIsTooLargeForTheEventLoop() throws Exception {
        String area = " places BYPOLYGON 300 0 0 2 0 2 2" + " 0 2".repeat(297);
        run("GEOADD places 1 1 inside 3 1 outside");

        assertThat(run("GEOSEARCH" + area)).contains("inside").doesNotContain("outside");
        assertThat(run("MULTI; GEOSEARCH" + area + "; EXEC")).contains("inside");
        assertThat(run("GEOSEARCHSTORE found" + area)).isEqualTo("1");
    }

    @Test
    void pipelinedCommandsStayInOrder() throws Exception {
        fill("RPUSH", "list", 2000, 600);
        for (int index = 0; index < 30; index++) {
            client.send("LPOP", "list");
            client.send("LLEN", "list");
        }
        for (int index = 0; index < 30; index++) {
            assertThat(client.receive()).isEqualTo(reply(index, 600));
            assertThat(client.receive()).isEqualTo(Integer.toString(1999 - index));
        }
        assertThat(run("BLMOVE list other RIGHT LEFT 0")).isEqualTo(reply(1999, 600));
    }

    @Test
    void popsReadAhead() throws Exception {
        // More than 1 MiB, so that no page is inline.
        fill("RPUSH", "list", 600, 2000);
        PageStore pages = CLUSTER.get().node("b").engine().pages();
        for (String pop : List.of("LPOP", "RPOP")) {
            long before = pages.count(PageCounter.FETCHED);
            assertThat(run(pop + " list")).isEqualTo(reply(pop.equals("LPOP") ? 0 : 599, 2000));
            Await.until(
                    pop + " reads ahead", Duration.ofSeconds(10), () -> pages.count(PageCounter.FETCHED) > before + 20);
        }
    }

    @Test
    void pipelinedLargeReadsFetchTheirPagesOnWorkers() throws Exception {
        fill("RPUSH", "list", 600, 2000);
        for (int index = 590; index < 600; index++) {
            client.send("LPOS", "list", element(index, 2000));
        }
        for (int index = 590; index < 600; index++) {
            assertThat(client.receive()).isEqualTo(Integer.toString(index));
        }
    }

    @Test
    void scriptThatNeedsManyPagesTakesEffectOnce() throws Exception {
        fill("RPUSH", "list", 2000, 600);
        String script = """
                redis.call('INCR', 'runs')
                redis.call('RENAME', 'list', 'renamed')
                local sum = 0
                for i = 0, 99 do sum = sum + select(2, pcall(redis.call, 'LINDEX', 'renamed', 20 * i)) end
                for i = 1, 20 do redis.call('LMOVE', 'renamed', 'moved', 'LEFT', 'RIGHT') end
                return sum""";

        assertThat(client.execute("EVAL", script, "0")).isEqualTo("99000");
        assertThat(run("MULTI; GET runs; EXISTS list; LLEN renamed; LLEN moved; EXEC"))
                .isEqualTo("[\"1\", 0, 1980, 20]");
    }

    @Test
    void copyIncludesEarlierChangesOfItsTransaction() throws Exception {
        fill("RPUSH", "list", 300, 20_000);

        assertThat(run("MULTI; LSET list 7 before; COPY list copy DB 1; LSET list 7 after; EXEC"))
                .isEqualTo("[OK, 1, OK]");
        assertThat(run("DEL list; SELECT 1; LPOS copy before COUNT 0")).isEqualTo("[7]");
        assertThat(run("LINDEX copy 150")).isEqualTo(reply(150, 20_000));
        assertThat(Long.parseLong(run("MEMORY USAGE copy"))).isBetween(5_900_000L, 6_100_000L);
    }

    @Test
    void missingPageFailsTheWholeTransaction() throws Exception {
        storeListWithoutFlush();
        dropInlinePages();

        for (String command : List.of(
                "LRANGE list 0 -1",
                "LREM list 0 x",
                "DUMP list",
                "COPY list other",
                "SORT list",
                "MULTI; SET other 1; LINDEX list 50; EXEC",
                "EVAL redis.call('SET','other',1);pcall(redis.call,'LINDEX','list',50) 0")) {
            assertThat(run(command)).as(command).contains("IOERR", "list", "missing or damaged");
        }
        assertThat(run("LLEN list")).isEqualTo("100");
        assertThat(run("DEL list other")).isEqualTo("1");
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    @Tag("slow")
    void streamsLargeRepliesInBothProtocols(int protocol) throws Exception {
        List<String> members =
                IntStream.range(0, 3000).mapToObj(index -> element(index, 4)).toList();
        writer.run("ZADD zset 1 " + String.join(" 1 ", members));
        writer.run("HSET hash " + String.join(" v ", members) + " v");
        fill("SADD", "set", 3000, 4);
        run("HELLO " + protocol);
        boolean isResp3 = protocol == 3;

        assertThat(run("MULTI; ZRANGE zset 0 -1 WITHSCORES; DEL zset; EXEC"))
                .isEqualTo(members.stream()
                        .map(member -> (isResp3 ? "[\"%s\", 1]" : "\"%s\", \"1\"").formatted(member))
                        .collect(Collectors.joining(", ", "[[", "], 1]")));
        String hash = run("HGETALL hash");
        assertThat(hash).startsWith(isResp3 ? "{" : "[");
        assertThat(hash.replaceAll("[^v]", "")).hasSize(3000);
        String set = run("SMEMBERS set");
        assertThat(set).startsWith(isResp3 ? "~[" : "[");
        assertThat(Set.of(set.replaceFirst("\\D+", "").split("\\D+"))).isEqualTo(Set.copyOf(members));
        assertThat(run("PING")).isEqualTo("PONG");
    }

    @Test
    void missingPageAfterTheStartOfAReplyClosesTheConnection() throws Exception {
        ElementList list = ElementList.empty(
                new MemoryPages(TreeShape.DEFAULT, () -> new CollectionId(LIST.slot(), 0, IDS.incrementAndGet())));
        list.insertAll(0, Collections.nCopies(3000, new BinaryString(new byte[1])));
        long lastPage = StoredRoot.of(list.encode()).nextPageNumber();
        list.push(new BinaryString(new byte[2000]), false);
        TypedValue damaged = StoredRoot.of(list.encode()).without(name -> name.number() == lastPage);
        changeList((current, now) -> new Update.Put<>(damaged, Cell.NEVER, true));

        assertThatThrownBy(() -> run("LRANGE list 0 -1")).isInstanceOf(EOFException.class);
        assertThat(writer.run("LRANGE list -1 -1")).contains("IOERR");
    }

    @Test
    void watchIgnoresFlush() throws Exception {
        storeListWithoutFlush();
        run("WATCH list");
        dropInlinePages();
        assertThat(run("MULTI; LLEN list; EXEC")).isEqualTo("[100]");

        assertThat(run("WATCH list; RPUSH list x")).isEqualTo("101");
        assertThat(run("MULTI; LLEN list; EXEC")).isEqualTo("nil");
    }

    @Test
    void trackingIgnoresFlush() throws Exception {
        storeListWithoutFlush();
        run("MURMUR WITH READ all LLEN list; HELLO 3; CLIENT TRACKING on; LLEN list; GET {list}marker");
        dropInlinePages();
        writer.run("SET {list}marker 1");
        assertThat(client.receive()).contains("[\"{list}marker\"]");

        writer.run("RPUSH list x");
        assertThat(client.receive()).contains("[\"list\"]");
    }

    private static void storeListWithoutFlush() throws Exception {
        ElementList list = ElementList.empty(
                new MemoryPages(TreeShape.DEFAULT, () -> new CollectionId(LIST.slot(), 0, IDS.incrementAndGet())));
        for (int index = 0; index < 100; index++) {
            list.push(new BinaryString(new byte[300]), false);
        }
        TypedValue root = list.encode();
        changeList((current, now) -> new Update.Put<>(root, Cell.NEVER, true));
    }

    /** Performs the last step of a flush, although the pages have not been stored. */
    private static void dropInlinePages() throws Exception {
        changeList(new UpdateFunction<>() {
            @Override
            public Update<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
                StoredRoot root = StoredRoot.of(Objects.requireNonNull(current).value());
                return new Update.Put<>(root.without(name -> true), Cell.NEVER, true);
            }

            @Override
            public boolean isRewrite() {
                return true;
            }
        });
    }

    private static void changeList(UpdateFunction<Boolean> change) throws Exception {
        CompletableFuture<CasOutcome<Boolean>> outcome = new CompletableFuture<>();
        long now = System.nanoTime();
        AtomicRequest<Boolean> request = new AtomicRequest.OneKey<>(
                LIST, Consistency.SERIAL, now, now + TimeUnit.SECONDS.toNanos(10), null, change);
        CLUSTER.get().node("a").engine().shardOf(LIST).submit(request, Runnable::run, outcome::complete);
        assertThat(outcome.join()).isInstanceOf(CasOutcome.Done.class);
    }

    @Test
    void rejectsOversizedElementWithoutEffect() throws Exception {
        assertThat(client.execute("RPUSH", "list", "small", "x".repeat(8 << 20)))
                .contains("must be below 8 MiB");
        assertThat(run("EXISTS list")).isEqualTo("0");
    }

    @Test
    @Tag("slow")
    void storesResultsAboveTheValueLimit() throws Exception {
        fill("SADD", "a", 5000, 900);
        fill("SADD", "b", 5000, 901);

        assertThat(run("SUNIONSTORE union a b")).isEqualTo("10000");
        assertThat(run("SORT union STORE sorted")).isEqualTo("10000");
        assertThat(writer.run("LINDEX sorted -1")).isEqualTo(reply(4999, 900));
    }
}
