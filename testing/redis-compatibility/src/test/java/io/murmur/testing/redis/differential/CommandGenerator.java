package io.murmur.testing.redis.differential;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.murmur.datatypes.stream.GroupConsumer;
import io.murmur.datatypes.stream.PendingEntry;
import io.murmur.datatypes.stream.StreamEntry;
import io.murmur.datatypes.stream.StreamHistory;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.redis.rdb.DumpPayload;
import io.murmur.redis.rdb.RedisValue;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Generates seeded random commands from {@code commands.grammar}, which explains its own syntax. */
public final class CommandGenerator {

    /** The function library that the commands call. */
    public static final String LIBRARY = """
            #!lua name=differential
            redis.register_function('unpack', function(keys, args) return redis.call(unpack(args)) end)
            redis.register_function{function_name = 'unpack_ro', flags = {'no-writes'},
              callback = function(keys, args) return redis.pcall(unpack(args)) end}
            """;

    private static final Pattern TOKEN = Pattern.compile("\"[^\"]*\"|[\\[\\]()|]|[^\\s\\[\\]()|]+");
    private static final int MAX_TTL_DAYS = 9000;

    /** Appends random words to a command. */
    private interface Rule extends Consumer<List<String>> {}

    private final Map<String, List<Rule>> rules = new HashMap<>();
    private final Random random;
    private int ttls;

    public CommandGenerator(long seed, String... grammars) throws IOException {
        random = new Random(seed);
        for (String grammar : grammars) {
            load(grammar);
        }
    }

    private void load(String grammar) throws IOException {
        try (InputStream in = Objects.requireNonNull(getClass().getResourceAsStream("/" + grammar + ".grammar"))) {
            String name = "";
            for (String line : new String(in.readAllBytes(), ISO_8859_1).lines().toList()) {
                Deque<String> tokens = new ArrayDeque<>();
                TOKEN.matcher(line).results().forEach(token -> tokens.add(token.group()));
                if (tokens.isEmpty() || tokens.element().equals("#")) {
                    continue;
                }
                if (!line.startsWith(" ")) {
                    name = "<" + tokens.remove().replace(':', '>');
                }
                if (!tokens.isEmpty()) {
                    rules.computeIfAbsent(name, ignored -> new ArrayList<>()).addAll(alternatives(tokens));
                }
            }
        }
    }

    /** Parses up to and including the next closing bracket. An alternative is repeated according to its weight. */
    private List<Rule> alternatives(Deque<String> tokens) {
        List<Rule> alternatives = new ArrayList<>();
        do {
            int weight = tokens.element().matches("\\d+x")
                    ? Integer.parseInt(tokens.remove().replace("x", ""))
                    : 1;
            List<Rule> sequence = new ArrayList<>();
            while (!tokens.isEmpty() && !"|])".contains(tokens.element())) {
                sequence.add(element(tokens));
            }
            alternatives.addAll(Collections.nCopies(weight, words -> sequence.forEach(rule -> rule.accept(words))));
        } while ("|".equals(tokens.poll()));
        return alternatives;
    }

    private Rule element(Deque<String> tokens) {
        String token = tokens.remove();
        return switch (token.charAt(0)) {
            case '(', '[' -> {
                List<Rule> group = alternatives(tokens);
                yield words -> {
                    if (token.equals("(") || random.nextBoolean()) {
                        pick(group).accept(words);
                    }
                };
            }
            case '<' -> words -> expand(token, words);
            case '$' -> words -> words.add(computed(token));
            case '"' ->
                words -> words.add(token.substring(1, token.length() - 1).translateEscapes());
            default -> words -> words.add(token);
        };
    }

    private void expand(String rule, List<String> words) {
        pick(Objects.requireNonNull(rules.get(rule), rule)).accept(words);
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private String computed(String name) {
        return switch (name) {
            case "$seconds" -> Long.toString(TimeUnit.DAYS.toSeconds(nextTtlDays()));
            case "$millis" -> Long.toString(TimeUnit.DAYS.toMillis(nextTtlDays()));
            case "$double" ->
                Double.toString((random.nextDouble() - 0.5) * StrictMath.pow(10, random.nextInt(-12, 26)));
            case "$anyDouble" -> Double.toString(Math.scalb(random.nextDouble(), random.nextInt(-1070, 1024)));
            case "$member" -> Integer.toString(random.nextInt(150) * 1001);
            case "$byte" -> Integer.toString(random.nextInt(1500));
            case "$bit" -> Integer.toString(random.nextInt(8 * 1500));
            case "$rank" -> Integer.toString(random.nextInt(60));
            case "$longitude" -> coordinate(180);
            case "$latitude" -> coordinate(85.05);
            case "$long" -> "long".repeat(260);
            case "$bytes" ->
                random.ints(random.nextInt(12), 0, 256)
                        .filter(c -> "{@;".indexOf(c) < 0)
                        .mapToObj(Character::toString)
                        .collect(Collectors.joining());
            case "$payload" -> new String(DumpPayload.write(dumpedValue()), ISO_8859_1);
            case "$streamPayload" -> new String(DumpPayload.write(dumpedStream()), ISO_8859_1);
            default -> throw new IllegalArgumentException(name);
        };
    }

    /** Half of the coordinates are near zero, so that small areas have members too. */
    private String coordinate(double max) {
        return Double.toString(random.nextDouble(-max, max) / (random.nextBoolean() ? 1 : 30));
    }

    /** Nearby TTLs are distinct, because the outcome of GT and LT with equal ones depends on timing. */
    private long nextTtlDays() {
        return 1 + ttls++ * 3457L % MAX_TTL_DAYS;
    }

    private RedisValue dumpedValue() {
        byte[] a = {'a'};
        return pick(List.of(
                new RedisValue.Text(a),
                new RedisValue.Elements(List.of(a, a)),
                new RedisValue.Members(List.of(new RedisValue.Member(a, RedisValue.Field.NEVER))),
                new RedisValue.SortedMembers(List.of(new RedisValue.ScoredMember(a, 0.1))),
                new RedisValue.Fields(List.of(new RedisValue.Field(a, a, Normalizer.MIN_ABSOLUTE_MILLIS)))));
    }

    private RedisValue dumpedStream() {
        byte[] a = {'a'};
        List<StreamEntry> entries = IntStream.range(0, 12)
                .mapToObj(i -> new StreamEntry(
                        i == 0 ? new StreamId(1, 500) : new StreamId(2, i), List.of(a, new byte[random.nextInt(200)])))
                .toList();
        StreamId delivered = entries.get(1).id();
        long now = System.currentTimeMillis();
        RedisValue.Group group = new RedisValue.Group(
                new byte[] {'g'},
                delivered,
                2,
                List.of(new GroupConsumer(a, now, now)),
                List.of(new PendingEntry(delivered, a, now, 3)));
        return new RedisValue.Stream(
                entries, new StreamHistory(entries.getLast().id(), StreamId.MIN, entries.size()), List.of(group));
    }

    /** Returns a step on the keys of one lane. */
    public Step next(int lane) {
        return switch (random.nextInt(25)) {
            case 0 -> new Step(lane, commands("<malformed>", lane), true);
            case 1 -> new Step(lane, List.of(corrupt(commands("<command>", lane).getFirst(), lane)), true);
            default -> step("<step>", lane);
        };
    }

    /** Returns a step from one rule of the grammar. */
    public Step step(String rule, int lane) {
        return new Step(lane, commands(rule, lane), false);
    }

    /** Replaces an argument with an arbitrary word, or appends that word. */
    private List<String> corrupt(List<String> command, int lane) {
        String junk = "{" + lane + "}junk";
        int index = 1 + random.nextInt(command.size());
        if (index == command.size() || command.get(index).startsWith("{")) {
            command.add(junk);
        } else {
            command.set(index, junk);
        }
        return command;
    }

    private List<List<String>> commands(String rule, int lane) {
        List<String> words = new ArrayList<>();
        expand(rule, words);
        // An empty hash tag is ignored, so the keys of every third lane are in different slots.
        String prefix = lane % 3 == 0 ? "{}" + lane : "{" + lane + "}";
        List<List<String>> commands = new ArrayList<>(List.of(new ArrayList<>()));
        for (String word : words) {
            if (word.equals(";")) {
                commands.add(new ArrayList<>());
            } else {
                commands.getLast().add(word.replace("@@", "{other" + lane + "}").replace("@", prefix));
            }
        }
        for (List<String> command : commands) {
            int index = command.indexOf("%keys");
            if (index >= 0) {
                List<String> keys = new Step(lane, List.of(command), false).keys();
                command.set(index, Integer.toString(keys.size()));
                command.addAll(index + 1, keys);
            }
        }
        return commands;
    }
}
