package io.murmur.testing.redis.migration;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.RedisDeployment;
import io.murmur.fixtures.RespClient;
import io.murmur.testing.redis.migration.RedisRouter.Write;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Keys of all types, and random writes to them. Most writes are not idempotent, so a write that is lost or applied
 * twice leaves a difference. Not thread-safe, except for {@link #keepSlidingKeys}.
 */
final class MixedData {

    /** The time after which the keys and fields with short TTLs expire, unless they are written again. */
    static final Duration SHORT_TTL = Duration.ofSeconds(2);

    /** Keys whose sum each transaction leaves at zero. */
    static final List<String> ACCOUNTS = List.of("{bank}from", "{bank}to");

    /** Each round of the initial data has one key for each of these templates. */
    private static final List<String> TYPES =
            List.of("string", "volatile", "counter", "text", "hash", "list", "set", "zset", "stream", "other");

    private static final int SLIDING_KEYS = 4;
    private static final int BATCH = 500;
    private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();
    private static final String LIBRARY = """
            #!lua name=mixed
            redis.register_function('transfer', function(keys, args)
              redis.call('DECRBY', keys[1], args[1])
              return redis.call('INCRBY', keys[2], args[1])
            end)
            redis.register_function('consume', function(keys)
              redis.call('XREADGROUP', 'GROUP', 'group', 'first', 'COUNT', 2, 'STREAMS', keys[1], '>')
              local oldest = redis.call('XPENDING', keys[1], 'group')[2]
              return oldest and redis.call('XACK', keys[1], 'group', oldest)
            end)
            """;

    private final RedisDeployment source;
    private final int rounds;
    private final int largeElements;
    private final Random random = new Random(Long.getLong("seed", 1));
    private volatile long slidingMillis = SHORT_TTL.toMillis();
    private int slides;

    /**
     * Describes the data, without writing it.
     *
     * @param largeElements the size of one list and one sorted set, in multiples of 500
     */
    MixedData(RedisDeployment source, int keys, int largeElements) {
        this.source = source;
        this.rounds = keys / TYPES.size();
        this.largeElements = largeElements;
    }

    /** Writes the initial keys and a function library to the source. */
    void populate() throws IOException {
        for (int master : source.masters()) {
            try (RespClient client = source.client(master)) {
                client.call("FUNCTION", "LOAD", LIBRARY);
            }
        }
        try (RedisRouter router = new RedisRouter(source)) {
            writeAll(router, rounds * TYPES.size(), i -> initial(TYPES.get(i % TYPES.size()), i / TYPES.size()));
            writeAll(router, largeElements / BATCH, i -> large("large:list", "RPUSH", i, n -> "element" + n));
            writeAll(router, largeElements / BATCH, i -> large("large:zset", "ZADD", i, n -> n % 9973 + " member" + n));
        }
    }

    private static void writeAll(RedisRouter router, int count, IntFunction<Write> write) {
        for (int first = 0; first < count; first += BATCH) {
            List<Write> batch = IntStream.range(first, Math.min(count, first + BATCH))
                    .mapToObj(write)
                    .toList();
            assertThat(router.send(batch)).isEqualTo(batch.size());
        }
    }

    private static Write large(String key, String command, int batch, IntFunction<String> element) {
        return Write.of(
                key,
                IntStream.range(batch * BATCH, (batch + 1) * BATCH)
                        .mapToObj(element)
                        .collect(joining(" ", command + " $key ", "")));
    }

    private Write initial(String type, int n) {
        String commands = switch (type) {
            case "string" -> "SET $key " + value(n);
            case "volatile" -> "SET $key " + value(n) + " PX " + (DAY_MILLIS + n);
            case "counter" -> "SET $key " + n;
            case "text" -> "SET $key \0\377" + n;
            case "hash" ->
                "HSET $key count 0 name " + value(n) + " token t"
                        + (hasFieldExpiry() && n % 2 == 0 ? "; HEXPIRE $key 86400 FIELDS 1 token" : "");
            case "list" -> "RPUSH $key a b c " + n + (n % 3 == 0 ? "; EXPIRE $key 86400" : "");
            case "set" -> "SADD $key 1 2 " + (n % 2 == 0 ? "3" : "a b");
            case "zset" -> "ZADD $key 0.1 a -inf b " + n + " c";
            case "stream" ->
                "XADD $key * n 1; XADD $key * n 2; XGROUP CREATE $key group 0;"
                        + " XREADGROUP GROUP group first COUNT 1 STREAMS $key >";
            default -> other(n);
        };
        return Write.of(type + ":" + n, commands);
    }

    /** Returns a write to a HyperLogLog, a bitmap, a geo set or a key in another database. */
    private String other(int n) {
        int number = random.nextInt(1000);
        return switch (n % 4) {
            case 0 -> "PFADD $key " + number;
            case 1 -> "BITFIELD $key INCRBY u8 " + number + " 1";
            case 2 -> "GEOADD $key 13." + number + " 38.1 place" + number % 5;
            default -> source.isCluster() ? "INCR $key" : "SELECT 3; INCR $key; SELECT 0";
        };
    }

    private static String value(int n) {
        return ("value" + n).repeat(1 + n % 10);
    }

    private boolean hasFieldExpiry() {
        return source.release().hasFieldExpiry();
    }

    /** Makes later writes extend the sliding TTLs by a day, so that the comparison includes those keys. */
    void keepSlidingKeys() {
        slidingMillis = DAY_MILLIS;
    }

    /** Returns random writes, of which the first extends a sliding TTL. */
    List<Write> nextWrites(int count) {
        List<Write> writes = new ArrayList<>(List.of(slide()));
        while (writes.size() < count) {
            writes.add(nextWrite());
        }
        return writes;
    }

    private Write slide() {
        int n = slides++ % SLIDING_KEYS;
        String commands = n == 0 && hasFieldExpiry()
                ? "HSET $key permanent 1; HINCRBY $key visits 1; HPEXPIRE $key %d FIELDS 1 visits"
                : (n % 2 == 0 ? "HINCRBY $key visits 1" : "INCR $key") + "; PEXPIRE $key %d";
        return Write.of("sliding:" + n, "MULTI; " + commands.formatted(slidingMillis) + "; EXEC");
    }

    private Write nextWrite() {
        // Half of the writes go to a few keys, which therefore change during every step of a migration.
        int n = random.nextInt(random.nextBoolean() ? Math.min(rounds, 20) : rounds);
        int number = random.nextInt(1_000_000);
        String member = "member" + random.nextInt(largeElements);
        // Only a Cluster needs the two keys of a command in one slot.
        String sibling = source.isCluster() ? "{$key}sibling" : "$key:sibling";
        String accounts = String.join(" ", ACCOUNTS);
        return switch (random.nextInt(24)) {
            case 0 -> Write.of("string:" + n, "SET $key " + value(number));
            case 1 -> Write.of("string:" + n, "DEL $key");
            case 2 -> Write.of("volatile:" + n, "EXPIRE $key " + (86_400 + number));
            case 3, 4 -> Write.of("counter:" + n, "INCR $key");
            case 5 -> Write.of("text:" + n, "APPEND $key " + number % 10);
            case 6 -> Write.of("hash:" + n, "HINCRBY $key count 1");
            case 7 -> Write.of("list:" + n, "RPUSH $key " + number);
            case 8 -> Write.of("list:" + n, "LMOVE $key " + sibling + " LEFT RIGHT");
            case 9 -> Write.of("set:" + n, "SADD $key " + number);
            case 10 -> Write.of("set:" + n, "SPOP $key");
            case 11 -> Write.of("zset:" + n, "ZINCRBY $key 0.1 a");
            case 12 -> Write.of("stream:" + n, "XADD $key MAXLEN ~ 100 * n " + number);
            case 13 -> Write.of("stream:" + n, "FCALL consume 1 $key");
            case 14 -> Write.of("other:" + n, other(n));
            case 15 -> Write.of("new:" + number, "SET $key " + number);
            case 16 -> Write.of("brief:" + n, "SET $key 1 NX PX " + (1 + number % SHORT_TTL.toMillis()));
            case 17 ->
                Write.of(
                        ACCOUNTS.getFirst(),
                        "MULTI; DECRBY $key %d; INCRBY %s %1$d; EXEC".formatted(number, ACCOUNTS.getLast()));
            case 18 -> Write.of(ACCOUNTS.getFirst(), "FCALL transfer 2 " + accounts + " " + number);
            case 19 -> Write.of("large:list", "RPUSH $key " + number);
            case 20 -> Write.of("large:list", number % 2 == 0 ? "LPOP $key" : "LMOVE $key $key LEFT RIGHT");
            case 21 -> Write.of("large:zset", "ZINCRBY $key 1.5 " + member);
            case 22 -> Write.of("large:zset", number % 2 == 0 ? "ZREM $key " + member : "ZADD $key 7 new" + number);
            default -> Write.of("zset:" + n, "ZUNIONSTORE " + sibling + " 2 $key " + sibling);
        };
    }
}
