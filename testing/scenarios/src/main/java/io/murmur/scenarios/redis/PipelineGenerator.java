package io.murmur.scenarios.redis;

import io.murmur.simulation.listappend.ListOperation;
import java.util.List;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Generates pipelines of the requests that {@link RedisHistory} understands. Each written value is a new list element.
 * Keys with the same number share a slot.
 */
final class PipelineGenerator {

    /** The list that clients push to and pop from. */
    static final String QUEUE = "queue";

    static final String CHANNEL = "news";

    /** The kind of pipelines that a run prefers. */
    private enum Focus {
        NONE,
        /** Contending writes, whose messages and events race. */
        HOT_KEYS,
        /** A few appends, or a series of reads, which shows their order. */
        LOGS
    }

    private final RandomGenerator random;
    private final Focus focus;
    private final int slots;
    private final boolean hasClears;

    private long lastElement;

    PipelineGenerator(RandomGenerator random, boolean hasClears) {
        this.random = random;
        this.slots = random.nextInt(2, 7);
        this.hasClears = hasClears;
        this.focus = Focus.values()[random.nextInt(Focus.values().length)];
    }

    /** Returns all keys but the queue. The logs and lists only grow, which shows the order of all writes. */
    List<String> keys() {
        return IntStream.range(0, slots)
                .boxed()
                .flatMap(slot -> Stream.of("log", "list", "value").map(kind -> kind + "{" + slot + "}"))
                .toList();
    }

    /** Returns a transaction that reads all keys. */
    String readAll() {
        return multi(Stream.concat(keys().stream(), Stream.of(QUEUE)).map(PipelineGenerator::read));
    }

    /** Returns a pipeline. Most are short, and a few are longer than a connection runs at once. */
    List<String> next() {
        if (hasClears && random.nextInt(15) == 0) {
            return List.of(read(), "FLUSHDB", write());
        }
        if (focus == Focus.LOGS && random.nextInt(6) > 0) {
            boolean isReader = random.nextBoolean();
            return Stream.generate(() -> isReader ? read(key("log")) : append())
                    .limit(random.nextInt(2, isReader ? 10 : 6))
                    .toList();
        }
        if (focus == Focus.HOT_KEYS && random.nextInt(4) > 0) {
            return Stream.generate(this::onHotKey).limit(random.nextInt(1, 3)).toList();
        }
        int length =
                random.nextInt(100) == 0 ? random.nextInt(40, 300) : random.nextInt(1, random.nextBoolean() ? 5 : 16);
        Supplier<String> requests = switch (random.nextInt(8)) {
            case 0, 1 -> this::read;
            case 2 -> this::write;
            case 3, 4 -> this::readOrWrite;

            default -> this::any;
        };
        return Stream.generate(requests).limit(length).toList();
    }

    /** Returns a pipeline for a client that does not wait for replies. */
    List<String> nextWrites() {
        return Stream.generate(() -> random.nextBoolean() ? write() : multi(Stream.of(write(), write())))
                .limit(random.nextInt(1, 9))
                .toList();
    }

    private String any() {
        return switch (random.nextInt(16)) {
            case 0, 1 -> multi(Stream.generate(this::readOrWrite).limit(random.nextInt(1, 6)));
            case 2 -> publication(key("log"));
            case 3 -> "PUBLISH " + CHANNEL + " " + element();
            case 4 -> {
                String key = key("log");
                yield "WATCH " + key + "; GET " + key + "; " + multi(Stream.of(write()));
            }
            case 5 -> "RPUSH " + QUEUE + " " + element();
            case 6 -> "BLPOP " + QUEUE + " " + (random.nextBoolean() ? "0.02" : "0.3");
            case 7 -> hasClears && random.nextInt(4) == 0 ? "FLUSHDB" : "PING";
            default -> readOrWrite();
        };
    }

    private String onHotKey() {
        return switch (random.nextInt(6)) {
            case 0 -> "SET value{0} " + element();
            case 1 -> "DEL value{0}";
            case 2 ->
                multi(Stream.of(
                        "GET log{0}", "APPEND log{0} " + element(), "GET log{1}", "APPEND log{1} " + element()));
            default -> publication("log{0}");
        };
    }

    /** Returns a transaction that publishes a message. Its read shows which commits have preceded it. */
    private String publication(String key) {
        String element = element();
        return multi(Stream.of("APPEND " + key + " " + element, "GET " + key, "PUBLISH " + CHANNEL + " " + element));
    }

    private String readOrWrite() {
        return random.nextBoolean() ? read() : write();
    }

    private String read() {
        return switch (random.nextInt(8)) {
            case 0 -> "MGET " + key("log") + " " + key("value");
            case 1 -> read(key("list"));
            case 2, 3 -> read(key("value"));
            default -> read(key("log"));
        };
    }

    private static String read(String key) {
        return key.startsWith("list") || key.equals(QUEUE) ? "LRANGE " + key + " 0 -1" : "GET " + key;
    }

    private String write() {
        return switch (random.nextInt(12)) {
            case 0 -> "MSET " + key("value") + " " + element() + " " + key("value") + " " + element();
            case 1 -> "DEL " + key("value");
            case 2 -> "SET " + key("value") + " " + element() + " GET";
            case 3, 4, 5 -> "SET " + key("value") + " " + element();
            case 6, 7 -> "RPUSH " + key("list") + " " + element();
            default -> append();
        };
    }

    private String append() {
        return "APPEND " + key("log") + " " + element();
    }

    private static String multi(Stream<String> commands) {
        return commands.collect(Collectors.joining("; ", "MULTI; ", "; EXEC"));
    }

    private String key(String kind) {
        return kind + "{" + random.nextInt(slots) + "}";
    }

    private String element() {
        return ListOperation.encode(++lastElement);
    }

    @Override
    public String toString() {
        return slots + " slots, focus " + focus + (hasClears ? ", with clears" : "");
    }
}
