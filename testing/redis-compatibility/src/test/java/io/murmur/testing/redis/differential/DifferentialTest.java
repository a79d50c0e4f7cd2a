package io.murmur.testing.redis.differential;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Ints;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.fixtures.OriginalRedis;
import io.murmur.fixtures.RedisRelease;
import io.murmur.fixtures.Seeds;
import io.murmur.node.TestCluster;
import io.murmur.testing.redis.differential.ServerDriver.Outcome;
import io.murmur.testsupport.EmbeddedMurmur;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Sends the same random commands to Murmur, Redis and Valkey, and fails where Murmur differs from both in a reply, in
 * the resulting data or in the keyspace notifications. Keys on which the servers disagree are deleted, so one run
 * reports all kinds of difference.
 */
@Tag("redis")
@Timeout(1800)
class DifferentialTest {

    private static final long SEED = Long.getLong("seed", 1);
    private static final int LANES = 128;

    /** {@code OBJECT} reports internals, and {@code CLUSTERSCAN} needs a Valkey in cluster mode. */
    private static final Set<String> EXCLUDED = Set.of("OBJECT", "CLUSTERSCAN");

    /** These functions measure the server, or always fail when {@code pcall} calls them directly. */
    private static final Set<String> EXCLUDED_LUA =
            Set.of("gcinfo", "os.clock", "error", "coroutine.yield", "table.setn");

    private TreeShape pages = TreeShape.DEFAULT;
    private final Map<String, String> lastState = new HashMap<>();
    private final Set<String> succeeded = new TreeSet<>();
    private final Map<String, String> shortestExampleByKind = new TreeMap<>();
    private int differences;

    @Test
    void matchesRedisOrValkey(@TempDir Path folder) throws IOException, InterruptedException {
        assertThat(compare(folder, SEED, Integer.getInteger("steps", 20_000), "", "commands"))
                .as("commands that never succeeded")
                .isEmpty();
    }

    /** Plain writes take another path if an event depends on the previous value. */
    @ParameterizedTest
    @ValueSource(strings = {"KAm", "KAnocS"})
    @Tag("soak")
    void keyspaceEventsMatch(String events, @TempDir Path folder) throws IOException, InterruptedException {
        compare(folder, SEED, Integer.getInteger("steps", 5000), events, "commands");
    }

    @Test
    @Tag("soak")
    @Tag("scale")
    void matchesWithNewSeeds(@TempDir Path folder) {
        Seeds.runFor(Duration.ofSeconds(10), seed -> {
            compare(Files.createTempDirectory(folder, "small"), seed, 20_000, "", "commands");
            compareWithTinyPages(Files.createTempDirectory(folder, "large"), seed, 10_000);
        });
    }

    @Test
    void largeCollectionsMatch(@TempDir Path folder) throws IOException, InterruptedException {
        compareWithTinyPages(folder, SEED, Integer.getInteger("steps", 3000));
    }

    @Test
    @Tag("soak")
    void luaFunctionsMatchValkey(@TempDir Path folder) throws IOException, InterruptedException {
        String script = Files.readString(Path.of("src/test/resources/library-calls.lua"));
        try (OriginalRedis valkeyServer = start(RedisRelease.VALKEY_9_1, folder);
                EmbeddedMurmur node = EmbeddedMurmur.startWithRedisPort();
                Pipeline murmur = new Pipeline(node.redisPort());
                Pipeline valkey = new Pipeline(valkeyServer.port())) {
            String sha = valkey.call("SCRIPT", "LOAD", script).text();
            murmur.call("SCRIPT", "LOAD", script);
            List<String> names = valkey.call("EVALSHA", sha, "0").items().stream()
                    .map(Resp::text)
                    .filter(name -> !name.startsWith("__") && !EXCLUDED_LUA.contains(name))
                    .toList();
            assertThat(names).contains("tonumber", "struct.pack");
            for (String name : names) {
                String[] command = {
                    "EVALSHA", sha, "0", name, "" + Math.floorMod(SEED, 1 << 30), "" + Integer.getInteger("calls", 200)
                };
                List<Resp> expected = valkey.call(command).items();
                List<Resp> actual = murmur.call(command).items();
                assertThat(expected).anyMatch(call -> call.text().contains(" returns "));
                for (int i = 0; i < expected.size(); i++) {
                    if (!actual.get(i).equals(expected.get(i))) {
                        shortestExampleByKind.putIfAbsent(
                                name,
                                "%nMurmur %s%nValkey %s"
                                        .formatted(printable(actual.get(i)), printable(expected.get(i))));
                    }
                }
            }
        }
        assertThat(shortestExampleByKind.values()).isEmpty();
    }

    private void compareWithTinyPages(Path folder, long seed, int steps) throws IOException, InterruptedException {
        pages = TreeShape.TINY;
        try {
            compare(folder, seed, steps, "", "commands", "large-collections");
        } finally {
            pages = TreeShape.DEFAULT;
        }
    }

    private TestCluster startMurmur(Path folder) throws IOException, InterruptedException {
        TestCluster cluster = new TestCluster(
                Files.createTempDirectory(folder, "murmur"), List.of("a"), Map.of("shards", "3", "memory", "1GiB"));
        cluster.usePages(pages);
        cluster.start("a", "min-shard-threads", "3");
        cluster.awaitLinks();
        return cluster;
    }

    private static OriginalRedis start(RedisRelease release, Path folder) throws IOException {
        // A high timer frequency makes blocking commands time out promptly. The size limit is Murmur's for LCS.
        return OriginalRedis.start(
                release.server(), folder, "--hz", "500", "--locale-collate", "C", "--proto-max-bulk-len", "32mb");
    }

    /** Runs the steps, and returns the comparable commands that never succeeded. */
    private Set<String> compare(Path folder, long seed, int steps, String events, String... grammars)
            throws IOException, InterruptedException {
        CommandGenerator generator = new CommandGenerator(seed, grammars);
        Normalizer normalizer = new Normalizer();
        try (OriginalRedis redisServer = start(RedisRelease.REDIS_8_8, folder);
                OriginalRedis valkeyServer = start(RedisRelease.VALKEY_9_1, folder);
                TestCluster cluster = startMurmur(folder);
                ServerDriver murmur = new ServerDriver(cluster.node("a").respPort(), normalizer, events);
                ServerDriver redis = new ServerDriver(redisServer.port(), normalizer, events);
                ServerDriver valkey =
                        new ServerDriver(valkeyServer.port(), normalizer, events.replaceAll("[ocS]", ""))) {
            List<ServerDriver> servers = List.of(murmur, redis, valkey);
            for (ServerDriver server : servers) {
                server.call("FUNCTION", "LOAD", CommandGenerator.LIBRARY);
            }
            for (int round = 0; round * LANES < steps; round++) {
                run(servers, IntStream.range(0, LANES).mapToObj(generator::next).toList());
                run(servers, List.of(generator.step("<global>", round % LANES)));
            }
            run(servers, List.of(generator.step("<flush>", 0)));

            assertThat(differences)
                    .withFailMessage(
                            "%d of %d steps differ with -Dseed=%d. One example of each kind:%n%s",
                            differences, steps, seed, String.join("\n", shortestExampleByKind.values()))
                    .isZero();

            Set<String> comparable = dataCommands(redis);
            comparable.addAll(dataCommands(valkey));
            comparable.retainAll(dataCommands(murmur));
            comparable.removeAll(EXCLUDED);
            comparable.removeAll(succeeded);
            return comparable;
        }
    }

    private static Set<String> dataCommands(ServerDriver server) throws IOException, InterruptedException {
        Set<String> names = new TreeSet<>();
        for (String category : List.of(
                "string", "bitmap", "hash", "list", "set", "sortedset", "stream", "hyperloglog", "geo", "keyspace")) {
            for (Resp name : server.call("COMMAND", "LIST", "FILTERBY", "ACLCAT", category)
                    .items()) {
                names.add(name.text().replaceAll("\\|.*", "").toUpperCase(Locale.ROOT));
            }
        }
        return names;
    }

    /** Runs steps of different lanes concurrently, and leaves all servers with equal data. */
    private void run(List<ServerDriver> servers, List<Step> steps) throws IOException, InterruptedException {
        for (ServerDriver server : servers) {
            server.send(steps);
        }
        List<String> delete = new ArrayList<>(List.of("DEL"));
        for (Step step : steps) {
            Outcome murmur = servers.get(0).receive(step);
            Outcome redis = servers.get(1).receive(step);
            Outcome valkey = servers.get(2).receive(step);
            if (hasReference(step) && !incrementsPagedNumber(step)) {
                check(step, murmur, redis, valkey);
            }
            murmur.state().forEach((key, state) -> {
                boolean isEqual = state.equals(redis.state().get(key))
                        && state.equals(valkey.state().get(key));
                lastState.put(key, isEqual ? state : Outcome.ABSENT);
                if (!isEqual) {
                    delete.add(key);
                }
            });
        }
        if (delete.size() > 1) {
            for (ServerDriver server : servers) {
                server.call(delete.toArray(String[]::new));
            }
        }
    }

    /** Returns false for the steps for which Redis and Valkey are known to give a wrong result. */
    private static boolean hasReference(Step step) {
        List<List<String>> commands = step.commands();
        // Neither aborts EXEC, although the watched string has changed.
        boolean convertsWatchedKey = commands.getFirst().getFirst().equals("WATCH")
                && commands.get(1).contains("TODENSE");
        return !convertsWatchedKey && !isWiderThanHemisphere(commands.getFirst());
    }

    /** Only tiny pages can hold a number: by default, a paged string is longer than any that Redis parses. */
    private boolean incrementsPagedNumber(Step step) {
        return pages.equals(TreeShape.TINY)
                && step.commands().stream()
                        .anyMatch(command -> Step.unwrap(command).getFirst().startsWith("INCR"))
                && step.keys().stream()
                        .map(key -> lastState.getOrDefault(key, Outcome.ABSENT))
                        .anyMatch(state -> state.matches("string '[-0-9.]{65,}' .*"));
    }

    /**
     * Valkey can miss the members of such a polygon; see testing/findings/valkey-misses-members-of-wide-polygons.sh.
     */
    private static boolean isWiderThanHemisphere(List<String> command) {
        int option = command.indexOf("BYPOLYGON");
        Integer vertices = option == 2 ? Ints.tryParse(command.get(option + 1)) : null;
        if (vertices == null || command.size() < option + 2 + 2 * vertices) {
            return false;
        }
        DoubleSummaryStatistics longitudes = IntStream.range(0, vertices)
                .mapToDouble(vertex -> Double.parseDouble(command.get(option + 2 + 2 * vertex)))
                .summaryStatistics();
        return longitudes.getMax() - longitudes.getMin() > 180;
    }

    private void check(Step step, Outcome murmur, Outcome redis, Outcome valkey) {
        for (int i = 0; i < step.commands().size(); i++) {
            String name = Step.unwrap(step.commands().get(i)).getFirst();
            Resp actual = murmur.replies().get(i);
            if (!actual.isError()) {
                succeeded.add(name);
            }
            if (!matches(step, actual, redis, i) && !matches(step, actual, valkey, i)) {
                Resp expected = redis.replies().get(i);
                String subject = name.equals("EVAL") ? step.commands().get(i).get(1) : name;
                report(
                        subject + kind(actual) + kind(expected),
                        step,
                        actual,
                        expected,
                        valkey.replies().get(i));
                return;
            }
        }
        // A server that replied differently, for example because it lacks the command, is no reference for the data.
        List<Outcome> references = new ArrayList<>(List.of(redis, valkey));
        if (murmur.replies().equals(redis.replies()) || murmur.replies().equals(valkey.replies())) {
            references.removeIf(reference -> !reference.replies().equals(murmur.replies()));
        }
        if (references.stream().noneMatch(reference -> reference.state().equals(murmur.state()))) {
            report(
                    Step.unwrap(step.commands().getLast()).getFirst(),
                    step,
                    murmur.state(),
                    redis.state(),
                    valkey.state());
        } else if (!step.isMalformed() && !eventsMatch(murmur, redis, valkey)) {
            report(
                    Step.unwrap(step.commands().getLast()).getFirst() + " events",
                    step,
                    murmur.events(),
                    redis.events(),
                    valkey.events());
        }
    }

    /** Valkey lacks the event classes o, c and S, so it is a reference only if it otherwise differs from Redis. */
    private static boolean eventsMatch(Outcome murmur, Outcome redis, Outcome valkey) {
        return murmur.events().equals(redis.events())
                || (valkeyEvents(murmur).equals(valkey.events())
                        && !valkeyEvents(redis).equals(valkey.events())
                        && murmur.replies().equals(valkey.replies()));
    }

    private static List<String> valkeyEvents(Outcome outcome) {
        return outcome.events().stream()
                .filter(event -> !event.matches("(?s)__subkey.*|.* (overwritten|type_changed)"))
                .toList();
    }

    /**
     * Murmur validates arguments first. For some commands, Redis first replies that a key is absent or of the wrong
     * type.
     */
    private static boolean matches(Step step, Resp actual, Outcome reference, int index) {
        Resp expected = reference.replies().get(index);
        if (actual.equals(expected)) {
            return true;
        }
        boolean isAboutKey = expected.isError()
                ? expected.text()
                        .matches(
                                "(WRONGTYPE|NOGROUP) .*|ERR no such key|ERR The specified keys must contain string values")
                : !step.keys().isEmpty()
                        && Outcome.ABSENT.equals(
                                reference.state().get(step.keys().getFirst()));
        return step.isMalformed() && actual.isError() && isAboutKey;
    }

    private static String kind(Resp reply) {
        return reply.type() + (reply.isError() ? reply.text().replaceAll("\\d| script: .*", "") : "");
    }

    private void report(String kind, Step step, Object murmur, Object redis, Object valkey) {
        differences++;
        String example = "RESP%d %s%n  before %s%n  Murmur %s%n  Redis  %s%n  Valkey %s"
                .formatted(
                        ServerDriver.protocol(step.lane()),
                        printable(step.commands()),
                        printable(step.keys().stream()
                                .map(key -> lastState.getOrDefault(key, Outcome.ABSENT))
                                .toList()),
                        printable(murmur),
                        printable(redis),
                        printable(valkey));
        shortestExampleByKind.merge(kind, example, (a, b) -> a.length() <= b.length() ? a : b);
    }

    private static String printable(Object value) {
        return value.toString()
                .replaceAll("(long){2,}+", "long...")
                .chars()
                .mapToObj(c -> c >= ' ' && c <= '~' ? Character.toString(c) : "\\x%02x".formatted(c))
                .collect(Collectors.joining());
    }
}
