package io.murmur.redis.command.data;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.OriginalRedis;
import io.murmur.fixtures.RespClient;
import io.murmur.fixtures.Seeds;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transfers random values between Redis 7 and Murmur with DUMP and RESTORE. */
@Timeout(120)
@Tag("slow")
final class DumpAgainstRedisTest {

    private static final int VALUES = 300;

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
    static void stop() throws InterruptedException {
        if (redis != null) {
            redis.close();
        }
    }

    private String runOnMurmur(String... words) {
        byte[][] bytes =
                Arrays.stream(words).map(word -> word.getBytes(ISO_8859_1)).toArray(byte[][]::new);
        return CommandLine.text(commands.send(new CommandRequest(bytes)));
    }

    /** Returns a random string: small or large, numeric or binary, compressible or not. */
    private String word() {
        return switch (random.nextInt(6)) {
            case 0 -> Long.toString(random.nextLong() >> random.nextInt(64));
            case 1 -> Double.toString(random.nextDouble());
            case 2 -> "ab".repeat(random.nextInt(100));
            case 3 -> random.nextInt(10) == 0 ? "long".repeat(random.nextInt(5000)) : "";
            default -> {
                byte[] bytes = new byte[random.nextInt(100)];
                random.nextBytes(bytes);
                yield new String(bytes, ISO_8859_1);
            }
        };
    }

    private String[] creation() {
        List<String> words = new ArrayList<>();
        String command = List.of("SET", "RPUSH", "SADD", "ZADD", "HSET").get(random.nextInt(5));
        words.add(command);
        words.add("k");
        // Include some collections that are too large for Redis' compact encodings.
        int parts = command.equals("SET") ? 1 : 1 + random.nextInt(random.nextInt(10) == 0 ? 1000 : 20);
        for (int i = 0; i < parts; i++) {
            if (command.equals("ZADD")) {
                words.add(Double.toString(random.nextInt(100) / 8.0));
            }
            words.add(word());
            if (command.equals("HSET")) {
                words.add(word());
            }
        }
        return words.toArray(String[]::new);
    }

    /** Returns a command that reads back everything written by {@code creation}. */
    private static String[] readCommand(String[] creation, String key) {
        return switch (creation[0]) {
            case "SET" -> new String[] {"GET", key};
            case "RPUSH" -> new String[] {"LRANGE", key, "0", "-1"};
            case "ZADD" -> new String[] {"ZRANGE", key, "0", "-1", "WITHSCORES"};
            case "SADD" -> {
                String[] members = creation.clone();
                members[0] = "SMISMEMBER";
                members[1] = key;
                yield members;
            }
            default -> {
                String[] fields = new String[creation.length / 2 + 1];
                fields[0] = "HMGET";
                fields[1] = key;
                for (int i = 2; i < fields.length; i++) {
                    fields[i] = creation[2 * i - 2];
                }
                yield fields;
            }
        };
    }

    private static String value(String reply) {
        return reply.substring(1, reply.length() - 1);
    }

    @Test
    @Tag("soak")
    @Tag("scale")
    void dumpAndRestoreInteroperateWithRedisWithMoreSeeds() {
        Seeds.runFor(Duration.ofSeconds(5), this::dumpAndRestoreInteroperateWithRedis);
    }

    @ParameterizedTest
    @ValueSource(longs = 1)
    void dumpAndRestoreInteroperateWithRedis(long seed) throws IOException {
        random = new Random(seed);
        try (RespClient client = requireNonNull(redis).client()) {
            for (int i = 0; i < VALUES; i++) {
                String[] creation = creation();
                client.execute("DEL", "k");
                runOnMurmur("DEL", "k");
                assertThat(runOnMurmur(creation)).isEqualTo(client.execute(creation));

                assertThat(runOnMurmur("RESTORE", "moved", "0", value(client.execute("DUMP", "k")), "REPLACE"))
                        .isEqualTo("OK");
                assertThat(runOnMurmur(readCommand(creation, "moved")))
                        .isEqualTo(runOnMurmur(readCommand(creation, "k")));

                assertThat(client.execute("RESTORE", "moved", "0", dump("k"), "REPLACE"))
                        .isEqualTo("OK");
                assertThat(client.execute(readCommand(creation, "moved")))
                        .isEqualTo(client.execute(readCommand(creation, "k")));
            }
        }
    }

    private String dump(String key) {
        Reply reply = commands.send(CommandRequest.of("DUMP", key));
        return new String(((Reply.Bulk) reply).bytes(), ISO_8859_1);
    }
}
