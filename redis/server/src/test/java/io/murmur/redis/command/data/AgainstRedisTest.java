package io.murmur.redis.command.data;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.murmur.fixtures.OriginalRedis;
import io.murmur.fixtures.RespClient;
import io.murmur.redis.resp.CommandRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Commands by chance, answered by this code and by a Redis 7; where there is none on the machine it is not asked. */
@Timeout(120)
final class AgainstRedisTest {

    private static final int COMMANDS = 5000;

    private static final List<String> NUMBERS = List.of(
            "0",
            "1",
            "-1",
            "2",
            "7",
            "8",
            "9",
            "15",
            "-5",
            "100",
            "-100",
            "1000",
            "9223372036854775807",
            "-9223372036854775808",
            "9223372036854775808",
            "x",
            "",
            "1.5",
            "-0",
            "01",
            " 1");
    private static final List<String> FLOATS = List.of(
            "0.1",
            "-0.1",
            "1.1",
            "3",
            "5e2",
            "1e-5",
            "-3.3e7",
            "0x1p3",
            "inf",
            "-inf",
            "nan",
            "1e4932",
            "1e5000",
            "1e-4940",
            "17179869184",
            "123456789012345678901234567890",
            "1.",
            ".5",
            "abc",
            "1e17",
            "0.30000000000000004",
            "1e300");
    private static final List<String> TYPES =
            List.of("i8", "u8", "i64", "u63", "u1", "i1", "i5", "u13", "u64", "i65", "x");
    private static final List<String> OFFSETS =
            List.of("0", "1", "7", "8", "13", "#0", "#1", "#3", "100", "-1", "x", "#x");

    /** Of a key that does not exist Redis does not look at what else is said; here it makes no difference. */
    private static final Set<String> LENIENT = Set.of("BITCOUNT", "BITPOS", "GETEX");

    @TempDir
    private static Path folder = Path.of(".");

    private static @Nullable OriginalRedis redis;

    private final CommandLine commands = new CommandLine();
    private Random random = new Random(0);

    @BeforeAll
    static void start() throws IOException {
        redis = OriginalRedis.start(folder, "--proto-max-bulk-len", "1mb");
    }

    @AfterAll
    static void stop() {
        if (redis != null) {
            redis.close();
        }
    }

    private String one(List<String> of) {
        return of.get(random.nextInt(of.size()));
    }

    private String key() {
        return "k" + random.nextInt(4);
    }

    private String number() {
        return random.nextInt(3) > 0 ? Integer.toString(random.nextInt(40) - 10) : one(NUMBERS);
    }

    private String bytes() {
        return IntStream.range(0, random.nextInt(12))
                .mapToObj(i -> Character.toString((char) random.nextInt(256)))
                .filter(c -> !c.equals("\""))
                .collect(Collectors.joining());
    }

    private String value() {
        return switch (random.nextInt(4)) {
            case 0 -> one(NUMBERS);
            case 1 -> one(FLOATS);
            case 2 -> number();
            default -> bytes();
        };
    }

    private String expiry() {
        return switch (random.nextInt(8)) {
            case 0 -> "EXAT 99999999999";
            case 1 -> "PXAT 99999999999999";
            case 2 -> "PXAT 1";
            case 3 -> "EX 0";
            case 4 -> "PX -5";
            case 5 -> "EX " + one(NUMBERS.subList(12, 15));
            case 6 -> "KEEPTTL";
            default -> "EXAT 88888888888";
        };
    }

    private List<String> words(String... words) {
        List<String> all = new ArrayList<>();
        for (String word : words) {
            all.add(word);
        }
        return all;
    }

    private List<String> command() {
        List<String> words = switch (random.nextInt(34)) {
            case 0 -> words("SET", key(), value());
            case 1 -> {
                List<String> set = words("SET", key(), value());
                for (int i = random.nextInt(3); i > 0; i--) {
                    set.addAll(List.of(one(List.of("NX", "XX", "GET", "get", expiry(), "FOO"))
                            .split(" ")));
                }
                yield set;
            }
            case 2 -> words("GETSET", key(), value());
            case 3 -> words("GETDEL", key());
            case 4 -> {
                List<String> get = words("GETEX", key());
                get.addAll(List.of(one(List.of(expiry(), "PERSIST")).split(" ")));
                yield get;
            }
            case 5 -> words("MGET", key(), key(), key());
            case 6 -> words("MSET", key(), value(), key(), value());
            case 7 -> words("MSETNX", key(), value(), key(), value());
            case 8 -> words("SETNX", key(), value());
            case 9 -> words("APPEND", key(), value());
            case 10 -> words("STRLEN", key());
            case 11 -> words("GETRANGE", key(), number(), number());
            case 12 -> words("SETRANGE", key(), number(), value());
            case 13 -> words(one(List.of("INCR", "DECR")), key());
            case 14 -> words(one(List.of("INCRBY", "DECRBY")), key(), number());
            case 15, 16 -> words("INCRBYFLOAT", key(), random.nextBoolean() ? one(FLOATS) : float64());
            case 17 -> words("LCS", key(), key(), one(List.of("LEN", "IDX", "WITHMATCHLEN", "FOO")));
            case 18 -> words("LCS", key(), key(), "IDX", "MINMATCHLEN", number(), "WITHMATCHLEN");
            case 19 -> words("SETBIT", key(), one(OFFSETS), one(List.of("0", "1", "2", "x")));
            case 20 -> words("GETBIT", key(), number());
            case 21 -> words("BITCOUNT", key(), number(), number());
            case 22 -> words("BITCOUNT", key(), number(), number(), one(List.of("BIT", "BYTE", "bit")));
            case 23 -> words("BITPOS", key(), one(List.of("0", "1")), number(), number(), "BIT");
            case 24 -> words("BITPOS", key(), one(List.of("0", "1", "2")), number());
            case 25 -> words("BITPOS", key(), one(List.of("0", "1")), number(), number());
            case 26 -> words("BITOP", one(List.of("AND", "OR", "XOR", "NOT", "X")), key(), key());
            case 27 -> words("BITOP", one(List.of("AND", "OR", "XOR")), key(), key(), key(), key());
            case 28 -> {
                List<String> field = words("BITFIELD", key());
                for (int i = random.nextInt(4); i > 0; i--) {
                    field.addAll(
                            switch (random.nextInt(4)) {
                                case 0 -> words("GET", one(TYPES), one(OFFSETS));
                                case 1 -> words("SET", one(TYPES), one(OFFSETS), number());
                                case 2 -> words("INCRBY", one(TYPES), one(OFFSETS), number());
                                default -> words("OVERFLOW", one(List.of("WRAP", "SAT", "FAIL", "X")));
                            });
                }
                yield field;
            }
            case 29 -> words(one(List.of("DEL", "EXISTS", "TOUCH", "UNLINK")), key(), key());
            case 30 -> words(one(List.of("COPY", "RENAME", "RENAMENX")), key(), key());
            case 31 -> {
                List<String> expire = words(one(List.of("EXPIREAT", "PEXPIREAT")), key());
                expire.add(one(List.of("99999999999", "88888888888", "1", "-1", "x", "9223372036854775000")));
                for (int i = random.nextInt(3); i > 0; i--) {
                    expire.add(one(List.of("NX", "XX", "GT", "LT", "X")));
                }
                yield expire;
            }
            case 32 -> words(one(List.of("EXPIRETIME", "PEXPIRETIME", "PERSIST", "TYPE")), key());
            default -> words("GET", key());
        };
        return words;
    }

    private static final List<String> WORDS = List.of("a", "b", "c", "d", "e", "", "10", "2");
    private static final List<String> SCORES =
            List.of("1", "2", "-3", "0.5", "1e3", "inf", "-inf", "+inf", "nan", "x", "", "0", "-0", "3.0");
    private static final List<String> SCORE_ENDS = List.of("-inf", "+inf", "1", "(1", "(2", "0", "3", "x", "(", "1000");
    private static final List<String> WORD_ENDS = List.of("-", "+", "[a", "(a", "[c", "(d", "b", "[", "");

    /** Commands whose answers have no order in Redis. */
    private static final Set<String> WITHOUT_ORDER =
            Set.of("SMEMBERS", "SINTER", "SUNION", "SDIFF", "SPOP", "SRANDMEMBER");

    private String word() {
        return one(WORDS);
    }

    private String collection() {
        return "{k}" + random.nextInt(5);
    }

    /** A sorted set whose members all have one score: of others nobody says what a range of words is. */
    private String equal() {
        return "{k}equal" + random.nextInt(2);
    }

    private List<String> and(List<String> words, String... options) {
        List<String> left = new ArrayList<>(List.of(options));
        for (int i = random.nextInt(3); i > 0 && !left.isEmpty(); i--) {
            words.addAll(List.of(left.remove(random.nextInt(left.size())).split(" ")));
        }
        return words;
    }

    private List<String> onHashes() {
        return switch (random.nextInt(14)) {
            case 0, 1 -> words("HSET", collection(), word(), number());
            case 2 -> words("HSET", collection(), word(), number(), word(), number());
            case 3 -> words(one(List.of("HMSET", "HSET")), collection(), word(), number(), word());
            case 4 -> words("HSETNX", collection(), word(), number());
            case 5 -> words("HINCRBY", collection(), word(), number());
            case 6 -> words("HINCRBYFLOAT", collection(), word(), one(FLOATS.subList(0, 5)));
            case 7 -> words("HDEL", collection(), word(), word());
            case 8 -> words("HMGET", collection(), word(), word());
            case 9 -> words(one(List.of("HGETALL", "HKEYS", "HVALS", "HLEN")), collection());
            case 10 -> words(one(List.of("HSTRLEN", "HEXISTS", "HGET")), collection(), word());
            case 11 -> and(words("HSCAN", collection(), "0"), "MATCH a*", "COUNT 5", "COUNT 0", "FOO");
            case 12 -> words("HRANDFIELD", collection(), "0");
            default -> words("HGET", collection(), word());
        };
    }

    private List<String> onSets() {
        return switch (random.nextInt(12)) {
            case 0, 1, 2 -> words("SADD", collection(), word(), word());
            case 3 -> words("SREM", collection(), word(), word());
            case 4 -> words(one(List.of("SMEMBERS", "SCARD")), collection());
            case 5 -> words(one(List.of("SISMEMBER", "SMISMEMBER")), collection(), word());
            case 6 -> words("SMOVE", collection(), collection(), word());
            case 7, 8 -> words(one(List.of("SINTER", "SUNION", "SDIFF")), collection(), collection());
            case 9 ->
                words(
                        one(List.of("SINTERSTORE", "SUNIONSTORE", "SDIFFSTORE")),
                        collection(),
                        collection(),
                        collection());
            case 10 ->
                words("SINTERCARD", one(List.of("2", "0", "x", "3")), collection(), collection(), "LIMIT", number());
            default -> words(one(List.of("SPOP", "SRANDMEMBER")), collection(), one(List.of("0", "x", "100")));
        };
    }

    private List<String> onSortedSets() {
        return switch (random.nextInt(24)) {
            case 22, 23 -> words("ZADD", equal(), "0", word(), "0", word());
            case 0, 1, 2 -> words("ZADD", collection(), one(SCORES), word(), one(SCORES), word());
            case 3, 4 -> {
                List<String> add = and(words("ZADD", collection()), "NX", "XX", "GT", "LT", "CH", "INCR");
                add.addAll(words(one(SCORES), word()));
                yield add;
            }
            case 5 -> words("ZINCRBY", collection(), one(SCORES), word());
            case 6 -> words("ZREM", collection(), word(), word());
            case 7 -> words(one(List.of("ZSCORE", "ZRANK", "ZREVRANK", "ZMSCORE")), collection(), word());
            case 8 -> words("ZCOUNT", collection(), one(SCORE_ENDS), one(SCORE_ENDS));
            case 9 -> words(one(List.of("ZLEXCOUNT", "ZREMRANGEBYLEX")), equal(), one(WORD_ENDS), one(WORD_ENDS));
            case 10 -> and(words("ZRANGE", collection(), number(), number()), "REV", "WITHSCORES", "LIMIT 0 1");
            case 11 ->
                and(
                        words("ZRANGE", collection(), one(SCORE_ENDS), one(SCORE_ENDS), "BYSCORE"),
                        "REV",
                        "WITHSCORES",
                        "LIMIT 1 2",
                        "LIMIT 0 -1");
            case 12 ->
                and(
                        words("ZRANGE", equal(), one(WORD_ENDS), one(WORD_ENDS), "BYLEX"),
                        "REV",
                        "WITHSCORES",
                        "LIMIT 1 2",
                        "LIMIT -1 2");
            case 13 ->
                and(
                        words(
                                one(List.of("ZRANGEBYSCORE", "ZREVRANGEBYSCORE")),
                                collection(),
                                one(SCORE_ENDS),
                                one(SCORE_ENDS)),
                        "WITHSCORES",
                        "LIMIT 1 2");
            case 14 ->
                and(
                        words(one(List.of("ZRANGEBYLEX", "ZREVRANGEBYLEX")), equal(), one(WORD_ENDS), one(WORD_ENDS)),
                        "LIMIT 1 2");
            case 15 -> and(words("ZREVRANGE", collection(), number(), number()), "WITHSCORES");
            case 16 -> words("ZREMRANGEBYSCORE", collection(), one(SCORE_ENDS), one(SCORE_ENDS));
            case 17 -> words("ZREMRANGEBYRANK", collection(), number(), number());
            case 18 -> words(one(List.of("ZPOPMIN", "ZPOPMAX")), collection(), one(List.of("0", "1", "2", "-1")));
            case 19 ->
                and(
                        words(one(List.of("ZUNION", "ZINTER", "ZDIFF")), "2", collection(), collection()),
                        "WEIGHTS 2 -1",
                        "AGGREGATE MIN",
                        "AGGREGATE max",
                        "WITHSCORES");
            case 20 ->
                and(
                        words(
                                one(List.of("ZUNIONSTORE", "ZINTERSTORE", "ZDIFFSTORE")),
                                collection(),
                                "2",
                                collection(),
                                collection()),
                        "WEIGHTS 2 x",
                        "AGGREGATE SUM");
            default -> and(words("ZRANGESTORE", collection(), collection(), number(), number()), "REV", "BYSCORE");
        };
    }

    private List<String> onLists() {
        return switch (random.nextInt(16)) {
            case 0, 1 -> words(one(List.of("LPUSH", "RPUSH")), collection(), word(), word(), word());
            case 2 -> words(one(List.of("LPUSHX", "RPUSHX")), collection(), word(), word());
            case 3 -> words(one(List.of("LPOP", "RPOP")), collection());
            case 4 -> words(one(List.of("LPOP", "RPOP")), collection(), one(List.of("0", "1", "2", "-1", "x")));
            case 5 -> words("LRANGE", collection(), number(), number());
            case 6 -> words("LRANGE", collection(), "0", "-1");
            case 7 -> words("LINDEX", collection(), number());
            case 8 -> words("LSET", collection(), number(), word());
            case 9 -> words("LINSERT", collection(), one(List.of("BEFORE", "after", "X")), word(), word());
            case 10 -> words("LREM", collection(), one(List.of("0", "1", "-1", "-2", "5")), word());
            case 11 -> words("LTRIM", collection(), number(), number());
            case 12 ->
                and(
                        words("LPOS", collection(), word()),
                        "RANK 2",
                        "RANK -1",
                        "RANK 0",
                        "COUNT 0",
                        "COUNT 2",
                        "MAXLEN 3",
                        "COUNT -1");
            case 13 ->
                words(
                        "LMOVE",
                        collection(),
                        collection(),
                        one(List.of("LEFT", "RIGHT")),
                        one(List.of("left", "RIGHT", "X")));
            case 14 -> words("RPOPLPUSH", collection(), collection());
            default -> words("LLEN", collection());
        };
    }

    private List<String> onAnything() {
        return switch (random.nextInt(8)) {
            case 0 -> words(one(List.of("DEL", "EXISTS")), collection());
            case 1 -> words("TYPE", collection());
            case 2 -> words(one(List.of("GET", "INCR", "STRLEN", "GETDEL")), collection());
            case 3 -> words(one(List.of("SET", "GETSET", "APPEND", "SETNX")), collection(), word());
            case 4 -> words("SET", collection(), word(), "GET");
            case 5 -> words(one(List.of("COPY", "RENAME", "RENAMENX")), collection(), collection());
            case 6 -> words("MGET", collection(), collection());
            default -> words("DEL", collection(), collection());
        };
    }

    /** Without BY and ALPHA together: elements of one weight have no order then. */
    private List<String> sorting() {
        List<String> sort = words("SORT", collection());
        return random.nextBoolean()
                ? and(sort, "ALPHA", "DESC", "ASC", "LIMIT 1 2", "STORE {k}0", "GET #", "FOO")
                : and(sort, "BY {k}*", "BY {k}*->a", "DESC", "LIMIT 0 3", "GET {k}*->b", "GET {k}*", "STORE {k}10");
    }

    private String float64() {
        double number = (random.nextDouble() - 0.5) * Math.pow(10, random.nextInt(30) - 12);
        return Double.toString(number);
    }

    @Tag("soak")
    @ParameterizedTest
    @ValueSource(longs = {2, 3, 4, 5, 6, 7, 8})
    void everyAnswerIsThatOfRedisWithMoreSeeds(long seed) throws IOException {
        everyAnswerIsThatOfRedis(seed);
    }

    @ParameterizedTest
    @ValueSource(longs = 1)
    void everyAnswerIsThatOfRedis(long seed) throws IOException {
        random = new Random(seed);
        try (RespClient client = requireNonNull(redis).client()) {
            client.say("FLUSHALL");
            for (int i = 0; i < COMMANDS; i++) {
                List<String> words = command();
                String expected = escaped(client.ask(words.toArray(String[]::new)));

                byte[][] bytes =
                        words.stream().map(word -> word.getBytes(ISO_8859_1)).toArray(byte[][]::new);
                String actual = CommandLine.text(commands.answer(new CommandRequest(bytes)))
                        .replace("\\x22", "\"");
                // Redis has so little memory for it as it allows a value.
                if (words.get(0).equals("LCS") && expected.startsWith("(error) ERR Insufficient memory")) {
                    continue;
                }
                if (LENIENT.contains(words.get(0))
                        && actual.startsWith("(error)")
                        && client.say("EXISTS " + words.get(1)).equals("0")) {
                    continue;
                }
                assertEquals(expected, actual, () -> "seed " + seed + ": " + escaped(String.join(" ", words)));
            }
        }
    }

    @Tag("soak")
    @ParameterizedTest
    @ValueSource(longs = {2, 3, 4, 5, 6, 7, 8})
    void everyAnswerAboutCollectionsIsThatOfRedisWithMoreSeeds(long seed) throws IOException {
        everyAnswerAboutCollectionsIsThatOfRedis(seed);
    }

    @ParameterizedTest
    @ValueSource(longs = 1)
    void everyAnswerAboutCollectionsIsThatOfRedis(long seed) throws IOException {
        compare(seed, () -> switch (random.nextInt(5)) {
            case 0 -> onHashes();
            case 1 -> onSets();
            case 2 -> onSortedSets();
            case 3 -> onLists();
            default -> onAnything();
        });
    }

    @Tag("soak")
    @ParameterizedTest
    @ValueSource(longs = {2, 3})
    void everyOrderIsThatOfRedisWithMoreSeeds(long seed) throws IOException {
        everyOrderIsThatOfRedis(seed);
    }

    @ParameterizedTest
    @ValueSource(longs = 1)
    void everyOrderIsThatOfRedis(long seed) throws IOException {
        compare(seed, () -> switch (random.nextInt(6)) {
            case 0 -> onHashes();
            case 1 -> words("SADD", collection(), number(), number());
            case 2 -> words("ZADD", collection(), number(), number());
            case 3 -> words("RPUSH", collection(), number(), number());
            case 4 -> onAnything();
            default -> sorting();
        });
    }

    private void compare(long seed, Supplier<List<String>> next) throws IOException {
        random = new Random(seed);
        try (RespClient client = requireNonNull(redis).client()) {
            client.say("FLUSHALL");
            for (int i = 0; i < COMMANDS; i++) {
                List<String> words = next.get();
                String expected = escaped(client.ask(words.toArray(String[]::new)));
                byte[][] bytes =
                        words.stream().map(word -> word.getBytes(ISO_8859_1)).toArray(byte[][]::new);
                String actual = CommandLine.text(commands.answer(new CommandRequest(bytes)))
                        .replace("\\x22", "\"");
                boolean isOtherError = expected.startsWith("(error)") && (expected + actual).contains("WRONGTYPE");
                if (actual.startsWith("(error)")
                        && (isOtherError || client.say("EXISTS " + words.get(1)).equals("0"))) {
                    continue;
                }
                if (WITHOUT_ORDER.contains(words.get(0))) {
                    expected = inOrder(expected);
                    actual = inOrder(actual);
                }
                assertEquals(expected, actual, () -> "seed " + seed + ": " + escaped(String.join(" ", words)));
            }
        }
    }

    /** Texts of libraries, of which most are refused. */
    private static final List<String> LIBRARIES = List.of(
            "redis.register_function('NAME', function(keys, args) return {'NAME', #keys, args[1]} end)",
            "redis.register_function('NAME', function(keys) return redis.call('INCR', keys[1]) end)",
            "redis.register_function{function_name = 'NAME', callback = function() return 1 end, flags = {'no-writes'}}",
            "redis.register_function{function_name = 'NAME', callback = function() end, description = 'text', flags = {}}",
            "redis.register_function{function_name = 'NAME', callback = function() end, flags = {'what'}}",
            "redis.register_function{function_name = 'NAME', callback = function() end, flags = 1}",
            "redis.register_function{function_name = 'NAME', callback = function() end, what = 1}",
            "redis.register_function{function_name = 'NAME', callback = 1}",
            "redis.register_function{function_name = 'NAME'}",
            "redis.register_function{callback = function() end}",
            "redis.register_function('NAME')",
            "redis.register_function()",
            "redis.register_function('NAME', 1)",
            "redis.register_function(nil, function() end)",
            "redis.register_function('', function() end)",
            "for i = 1, 2 do redis.register_function('NAME', function() end) end",
            "local NAME = 1",
            "NAME = 1",
            "return redis.call('PING')",
            "return pcall",
            "redis.log(redis.LOG_DEBUG)",
            "end");

    private static final List<String> FIRST_LINES = List.of(
            "#!lua name=NAME\n",
            "#!LUA NAME='NAME'\n",
            "#!lua name=NAME name=NAME\n",
            "#!lua name=NAME.\n",
            "#!lua what\n",
            "#!lua\n",
            "#!js name=NAME\n",
            "#!lua name='NAME\n",
            "#!lua name=NAME ",
            "");

    private List<String> onFunctions() {
        String name = one(List.of("f", "g", "h"));
        String line = random.nextInt(3) > 0 ? FIRST_LINES.get(0) : one(FIRST_LINES);
        String library = random.nextBoolean() ? one(LIBRARIES.subList(0, 4)) : one(LIBRARIES);
        String code = line.replace("NAME", "library_" + one(List.of("a", "b", "c"))) + library.replace("NAME", name);
        return switch (random.nextInt(12)) {
            case 0, 1 -> words("FUNCTION", "LOAD", code);
            case 2, 3 -> words("FUNCTION", "LOAD", one(List.of("REPLACE", "replace", "x")), code);
            case 4 -> words("FUNCTION", "DELETE", "library_" + one(List.of("a", "b", "c", "d")));
            case 5 -> and(words("FUNCTION", "LIST"), "WITHCODE", "LIBRARYNAME *_[AB]", "LIBRARYNAME", "x");
            case 6 -> words("FUNCTION", "STATS");
            case 7 -> and(words("FUNCTION", "FLUSH"), "SYNC", "x");
            case 8 -> words(one(List.of("FCALL", "FCALL_RO")), name, one(NUMBERS), "k");
            default -> words(one(List.of("FCALL", "FCALL_RO")), one(List.of("f", "G", "h", "x")), "1", "k", "x");
        };
    }

    @Tag("soak")
    @ParameterizedTest
    @ValueSource(longs = {2, 3, 4})
    void everyAnswerAboutFunctionsIsThatOfRedisWithMoreSeeds(long seed) throws IOException {
        everyAnswerAboutFunctionsIsThatOfRedis(seed);
    }

    @ParameterizedTest
    @ValueSource(longs = 1)
    void everyAnswerAboutFunctionsIsThatOfRedis(long seed) throws IOException {
        random = new Random(seed);
        try (RespClient client = requireNonNull(redis).client()) {
            client.say("FLUSHALL");
            client.say("FUNCTION FLUSH");
            for (int i = 0; i < COMMANDS / 5; i++) {
                String[] words = onFunctions().toArray(String[]::new);
                // Redis says in which line of the text it was as well.
                String expected = escaped(client.ask(words)).replaceAll("(on @user_function):\\d+\\.", "$1");
                String actual = CommandLine.text(commands.answer(CommandRequest.of(words)))
                        .replace("\\x22", "\"")
                        .replace('\n', ' ');
                // Redis does not look at a text when there is a library of its name already.
                if (expected.endsWith("' already exists") && actual.startsWith("(error)")) {
                    continue;
                }
                if (words[1].equals("LIST")) {
                    expected = inOrder(expected);
                    actual = inOrder(actual);
                }
                assertEquals(expected, actual, () -> "seed " + seed + ": " + escaped(String.join(" ", words)));
            }
        }
    }

    private static String inOrder(String list) {
        return Arrays.stream(list.replaceAll("[\\[\\]]", "").split(", "))
                .filter(word -> !word.isEmpty())
                .sorted()
                .toList()
                .toString();
    }

    private static String escaped(String text) {
        return text.chars()
                .mapToObj(c -> c >= ' ' && c <= '~' ? Character.toString((char) c) : String.format("\\x%02x", c))
                .collect(Collectors.joining());
    }
}
