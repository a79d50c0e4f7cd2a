package io.murmur.redis.command.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.ElementList;
import io.murmur.model.CacheSettings;
import io.murmur.model.ring.Caches;
import io.murmur.redis.keyspace.CallKeyspace;
import io.murmur.redis.keyspace.Databases;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.StubConnection;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that commands which share decoded collections in a transaction behave as they do one by one. */
final class OpenCollectionsTest {

    /** Each # stands for a random number. */
    private static final List<String> COMMANDS = List.of(
            "RPUSH l # # #",
            "LPOP l 2",
            "LMOVE l l LEFT RIGHT",
            "RPOPLPUSH l m",
            "LRANGE l 0 -1",
            "LTRIM m 1 -1",
            "LMPOP 2 m l LEFT",
            "RENAME l m",
            "COPY m l REPLACE",
            "EXPIRE l 10#",
            "TTL l",
            "HSET h # # # #",
            "HINCRBY h # 1",
            "HDEL h # #",
            "HEXPIRE h 10# FIELDS 1 #",
            "HTTL h FIELDS 1 #",
            "HLEN h",
            "EXISTS h l m z s x",
            "ZADD z # # # #",
            "ZPOPMIN z",
            "ZRANGE z 0 -1 WITHSCORES",
            "ZUNIONSTORE z 2 z s",
            "SADD s # #",
            "SMOVE s t #",
            "SCARD t",
            "SET t #",
            "DEL t",
            "LLEN h",
            "XADD x MAXLEN 30 * f #",
            "XADD x 1-1 f #",
            "XGROUP CREATE x g 0",
            "XREADGROUP GROUP g c COUNT 1 STREAMS x >",
            "XPENDING x g",
            "XREVRANGE x + - COUNT 2");

    private final CommandLine line = new CommandLine();

    private String transaction(List<String> commands) {
        line.execute("MULTI");
        commands.forEach(line::execute);
        return line.execute("EXEC");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void randomTransactionsMatchSingleCommands(boolean hasTinyPages) {
        CommandLine alone = new CommandLine();
        if (hasTinyPages) {
            line.keyspace.useTinyPages();
            alone.keyspace.useTinyPages();
        }
        Random random = new Random(1);
        for (int round = 0; round < 100; round++) {
            List<String> commands = new ArrayList<>();
            for (int i = 0; i < 40; i++) {
                commands.add(Pattern.compile("#")
                        .matcher(COMMANDS.get(random.nextInt(COMMANDS.size())))
                        .replaceAll(match -> Integer.toString(random.nextInt(20))));
            }

            assertThat(transaction(commands))
                    .as("%s", commands)
                    .isEqualTo(commands.stream().map(alone::execute).toList().toString());
        }
    }

    @Test
    void transactionDoesNotReadKeysThatItOnlyOverwrites() {
        line.execute("MSET a 0 b 0 c 0 d 0 e 0 f 0");

        transaction(List.of("MSET a 1 b 2", "SET c 3", "SET d 4 PX 1000", "SETEX e 10 5", "GET a", "SET f 6 XX"));

        assertThat(line.keyspace.transactionReads()).containsExactly("f");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void commandThatFailsMidwayHasNoEffect(boolean isLast) {
        CacheSettings cache = CacheSettings.named("test");
        Databases databases = new Databases(Caches.of(Map.of(cache.name(), cache)), name -> {
            throw new AssertionError("there is only one database");
        });
        CollectionAccessor<ElementList> lists =
                new CollectionAccessor<>(new CallKeyspace(line.keyspace, databases), ElementList::of);
        ClientSession session = new ClientSession(1, new EmbeddedChannel().eventLoop(), cache, new StubConnection());
        CommandCall call = new CommandCall(
                new CommandRequest(CommandLine.words("STUB l").toArray(new byte[0][])),
                session,
                Levels.CACHE_DEFAULTS,
                reply -> {});
        Function<String, Function<ElementList, Reply>> push = element -> list -> {
            list.push(new BinaryString(element.getBytes(UTF_8)), false);
            if (element.equals("bad")) {
                throw new CommandException("ERR midway");
            }
            return Reply.OK;
        };

        line.keyspace.transact(
                call,
                List.of(),
                staged -> {
                    for (String element : isLast ? List.of("a", "b", "bad") : List.of("a", "bad", "b")) {
                        try {
                            call.runStaged(staged, inner -> lists.update(inner, push.apply(element)));
                        } catch (CommandException e) {
                            assertThat(e).hasMessage("ERR midway");
                        }
                    }
                    return Reply.OK;
                },
                call::reply);

        assertThat(line.execute("LRANGE l 0 -1")).isEqualTo("[\"a\", \"b\"]");
        assertThat(line.keyspace.workerRuns()).isEqualTo(1);
    }

    @Test
    void failureWithoutAChangeNeedsNoWorker() {
        assertThat(transaction(List.of("XADD x 1-1 f v", "XADD x 1-1 f v", "XLEN x")))
                .matches("\\[\"1-1\", \\(error\\) .*, 1]");
        assertThat(line.keyspace.workerRuns()).isZero();
    }
}
