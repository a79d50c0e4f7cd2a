package io.murmur.redis.command.data;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.murmur.fixtures.OriginalRedis;
import io.murmur.fixtures.RespClient;
import io.murmur.fixtures.Seeds;
import io.murmur.redis.resp.CommandRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares the replies to random FUNCTION and FCALL commands with those of Redis 7. Skipped if that is not installed.
 */
@Timeout(120)
@Tag("slow")
final class FunctionsAgainstRedisTest {

    private static final int COMMANDS = 1000;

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

    private String pick(List<String> of) {
        return of.get(random.nextInt(of.size()));
    }

    private List<String> words(String... words) {
        List<String> all = new ArrayList<>();
        for (String word : words) {
            all.add(word);
        }
        return all;
    }

    private List<String> withRandomOptions(List<String> words, String... options) {
        List<String> left = new ArrayList<>(List.of(options));
        for (int i = random.nextInt(3); i > 0 && !left.isEmpty(); i--) {
            words.addAll(List.of(left.remove(random.nextInt(left.size())).split(" ")));
        }
        return words;
    }

    /** Library source code, most of it invalid. */
    private static final List<String> LIBRARIES = List.of(
            "redis.register_function('NAME', function(keys, args) return {'NAME', #keys, args[1]} end)",
            "redis.register_function('NAME', function(keys) return redis.call('INCR', keys[1]) end)",
            "redis.register_function{function_name = 'NAME',"
                    + " callback = function() return 1 end, flags = {'no-writes'}}",
            "redis.register_function{function_name = 'NAME',"
                    + " callback = function() end, description = 'text', flags = {}}",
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

    private List<String> randomCommand() {
        String name = pick(List.of("f", "g", "h"));
        String line = random.nextInt(3) > 0 ? FIRST_LINES.get(0) : pick(FIRST_LINES);
        String library = random.nextBoolean() ? pick(LIBRARIES.subList(0, 4)) : pick(LIBRARIES);
        String code = line.replace("NAME", "library_" + pick(List.of("a", "b", "c"))) + library.replace("NAME", name);
        return switch (random.nextInt(12)) {
            case 0, 1 -> words("FUNCTION", "LOAD", code);
            case 2, 3 -> words("FUNCTION", "LOAD", pick(List.of("REPLACE", "replace", "x")), code);
            case 4 -> words("FUNCTION", "DELETE", "library_" + pick(List.of("a", "b", "c", "d")));
            case 5 ->
                withRandomOptions(words("FUNCTION", "LIST"), "WITHCODE", "LIBRARYNAME *_[AB]", "LIBRARYNAME", "x");
            case 6 -> words("FUNCTION", "STATS");
            case 7 -> withRandomOptions(words("FUNCTION", "FLUSH"), "SYNC", "x");
            case 8 -> words(pick(List.of("FCALL", "FCALL_RO")), name, pick(NUMBERS), "k");
            default -> words(pick(List.of("FCALL", "FCALL_RO")), pick(List.of("f", "G", "h", "x")), "1", "k", "x");
        };
    }

    @Test
    @Tag("soak")
    @Tag("scale")
    void repliesMatchRedisWithMoreSeeds() {
        Seeds.runFor(Duration.ofSeconds(5), seed -> new FunctionsAgainstRedisTest().repliesMatchRedis(seed));
    }

    @ParameterizedTest
    @ValueSource(longs = 1)
    void repliesMatchRedis(long seed) throws IOException {
        random = new Random(seed);
        try (RespClient client = requireNonNull(redis).client()) {
            client.run("FLUSHALL");
            client.run("FUNCTION FLUSH");
            for (int i = 0; i < COMMANDS; i++) {
                String[] words = randomCommand().toArray(String[]::new);
                String expected = escaped(client.execute(words));
                String actual = CommandLine.text(commands.send(CommandRequest.of(words)))
                        .replace("\\x22", "\"")
                        .replace('\n', ' ');
                // Redis reports a duplicate library name before it validates the source code.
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
