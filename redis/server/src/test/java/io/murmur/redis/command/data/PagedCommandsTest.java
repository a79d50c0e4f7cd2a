package io.murmur.redis.command.data;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Sends the same random commands to flat collections and to collections with tiny pages. */
final class PagedCommandsTest {

    private static final int STEPS = Integer.getInteger("steps", 700);
    private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\w+|\\w+(\\|\\w+)+");
    private static final Pattern UNORDERED =
            Pattern.compile("(HGETALL|HKEYS|HVALS|SMEMBERS|SINTER|SUNION|SDIFF|\\w+RAND\\w+) .*");

    private final Random random = new Random(1);
    private final CommandLine flat = new CommandLine();
    private final CommandLine paged = new CommandLine();

    PagedCommandsTest() {
        paged.keyspace.useTinyPages();
    }

    private String expand(String placeholder) {
        return switch (placeholder) {
            case "$key" -> "k" + random.nextInt(3);
            case "$name" -> random.nextInt(10) == 0 ? "long".repeat(8) + random.nextInt(3) : "n" + random.nextInt(60);
            case "$int" -> Integer.toString(random.nextInt(-30, 30));
            case "$count" -> Integer.toString(random.nextInt(4));
            case "$millis" -> Integer.toString(random.nextInt(1, 300));
            default -> {
                String[] choices = placeholder.split("\\|", -1);
                yield choices[random.nextInt(choices.length)];
            }
        };
    }

    /** Runs random commands, of which a third are {@code insertion}. */
    private void compare(String insertion, String... others) {
        for (int step = 0; step < STEPS; step++) {
            String template = step % 3 == 0 ? insertion : others[random.nextInt(others.length)];
            String command = PLACEHOLDER.matcher(template).replaceAll(match -> expand(match.group()));
            assertEquals(reply(flat, command), reply(paged, command), command);
        }
        assertTrue(paged.keyspace.fetchRounds() > STEPS / 2);
    }

    private static String reply(CommandLine line, String command) {
        line.keyspace.advanceClock(1);
        String reply = line.execute(command);
        assertFalse(reply.contains("syntax") || reply.contains("arguments") || reply.contains("unknown"), command);
        return UNORDERED.matcher(command).matches()
                ? Stream.of(reply.split("\\W+")).sorted().toList().toString()
                : reply;
    }

    @Test
    void listsBehaveLikeFlatOnes() {
        compare(
                "LPUSH|RPUSH $key $name $name $name $name",
                "LPOP|RPOP|LLEN $key",
                "LPOP|RPOP $key $count",
                "LRANGE $key 0 -1",
                "LRANGE|LRANGE|LTRIM $key $int $int",
                "LINDEX $key $int",
                "LSET|LREM $key $int $name",
                "LINSERT $key BEFORE|AFTER $name $name",
                "LPOS $key $name RANK -$count COUNT $count MAXLEN $millis",
                "LMOVE $key $key LEFT|RIGHT LEFT|RIGHT",
                "LMOVEM $key $key LEFT|RIGHT LEFT|RIGHT COUNT 3 OBO|BULK",
                "LMPOP 2 $key $key LEFT|RIGHT COUNT 2");
    }

    @Test
    void hashesBehaveLikeFlatOnes() {
        compare(
                "HSETEX $key PX $millis FIELDS 3 $name $name $name $name $name $name",
                "HSET k0 $name $name $name $int",
                "HSETNX k0 $name $name",
                "HINCRBY k0 $name $int",
                "HDEL|HMGET $key $name $name",
                "HGET|HSTRLEN|HEXISTS $key $name",
                "HGETALL|HKEYS|HVALS|HLEN $key",
                "HRANDFIELD $key 100 WITHVALUES",
                "HPEXPIRE $key $millis NX|XX|GT|LT FIELDS 2 $name $name",
                "HPTTL|HGETDEL $key FIELDS 2 $name $name",
                "HPERSIST k0|k1 FIELDS 1 $name",
                "HGETEX $key PX $millis FIELDS 2 $name $name",
                "PEXPIRE $key $millis",
                "PTTL|PERSIST|EXISTS $key");
    }

    @Test
    void setsBehaveLikeFlatOnes() {
        compare(
                "SADD $key $name $name $name $name $name",
                "SADDEX $key PX $millis MEMBERS 3 $name $name $name",
                "SREM|SMISMEMBER $key $name $name",
                "SMEMBERS|SCARD $key",
                "SRANDMEMBER $key 100",
                "SMOVE $key $key $name",
                "SINTER|SUNION|SDIFF $key $key",
                "SINTERSTORE|SUNIONSTORE|SDIFFSTORE $key $key $key",
                "SINTERCARD|SUNIONCARD|SDIFFCARD 2 $key $key LIMIT $count",
                "SPTTL|SPERSIST $key MEMBERS 2 $name $name",
                "ZUNION|ZINTER|ZDIFF 2 $key $key WITHSCORES");
    }

    @Test
    void sortedSetsBehaveLikeFlatOnes() {
        compare(
                "ZADD $key CH|NX|GT $int $name $int $name $int $name $int $name",
                "ZINCRBY $key $int $name",
                "ZREM|ZMSCORE $key $name $name",
                "ZRANK|ZREVRANK $key $name",
                "ZRANGE|ZREVRANGE $key $int $int WITHSCORES",
                "ZRANGEBYSCORE|ZREVRANGEBYSCORE $key ($int $int LIMIT $count $int",
                "ZCOUNT|ZREMRANGEBYSCORE|ZREMRANGEBYRANK $key $int $int",
                "ZPOPMIN|ZPOPMAX $key $count",
                "ZRANDMEMBER $key 100 WITHSCORES",
                "ZUNIONSTORE|ZINTERSTORE $key 2 $key $key AGGREGATE SUM|MIN",
                "ZDIFF|ZINTERCARD 2 $key $key",
                "ZRANGESTORE $key $key $count -2 REV",
                "ZMOVE $key $key MIN|MAX COUNT 2",
                "ZMOVEMEMBER $key $key MEMBERS 2 $name $name",
                "ZADD lex 0 $name 0 $name 0 $name 0 $name",
                "ZRANGEBYLEX|ZREVRANGEBYLEX|ZLEXCOUNT|ZREMRANGEBYLEX lex ($name [$name");
    }
}
