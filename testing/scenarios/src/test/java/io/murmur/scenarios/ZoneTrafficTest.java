package io.murmur.scenarios;

import static io.murmur.scenarios.ZonedCluster.get;
import static io.murmur.scenarios.ZonedCluster.set;
import static io.murmur.scenarios.ZonedCluster.transact;
import static io.murmur.scenarios.ZonedCluster.update;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.HashFields;
import io.murmur.datatypes.page.PageSource;
import io.murmur.datatypes.page.TransactionRun;
import io.murmur.fixtures.SampleValues;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.scenarios.ZonedCluster.Request;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.time.Duration;
import java.util.DoubleSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Limits the round trips and message bytes between zones of common Redis commands, and prints them. One client sends
 * one command at a time, each for other keys. The bytes include the work after the reply, but no TCP or IP headers.
 * {@code murmur bench zones} measures the same commands on real nodes.
 */
class ZoneTrafficTest {
    private static final NodeId COORDINATOR = new NodeId(1, 1);
    private static final int WARM_UP = 4;
    private static final int SAMPLES = 12;

    /** Long enough for the work that follows a reply. */
    private static final Duration PAUSE = ZonedCluster.ROUND_TRIP.multipliedBy(10);

    /** The limits on the round trips of the slowest command, and on the mean bytes with 3, 6 and 24 nodes. */
    private enum Command {
        /** Reads 100 bytes. */
        GET(1, 150, 150, 150),
        /** Overwrites 100 bytes. */
        SET(1, 510, 560, 560),
        /** Increments an existing counter. */
        INCR(1, 300, 300, 300),
        /** Creates a key with 16 bytes. */
        SET_NX(1, 330, 330, 330),
        /** Overwrites the only field of a hash. */
        HSET(1, 360, 360, 360),
        /** Runs {@link #HSET}, {@link #INCR} and {@link #SET} on three keys. */
        MULTI(2, 2_420, 2_870, 3_220),
        /** Like {@link #MULTI}, and creates a hash at an undeclared key. */
        SCRIPT(2, 2_740, 3_380, 4_080),
        /** Overwrites 20 values of 100 bytes. */
        MSET(2, 8_640, 9_530, 13_730),
        /** Sets the TTL of 10 kB. */
        EXPIRE_10_KB(1, 290, 290, 290),
        /** Overwrites one short field in a hash of 2 kB. */
        HSET_2_KB(1, 370, 370, 370),
        /** Overwrites 10 kB of JSON with other JSON. All other values are incompressible. */
        SET_JSON(1, 5_800, 5_900, 5_900);

        private final int maxRoundTrips;
        private final int maxBytesOf3;
        private final int maxBytesOf6;
        private final int maxBytesOf24;

        Command(int maxRoundTrips, int maxBytesOf3, int maxBytesOf6, int maxBytesOf24) {
            this.maxRoundTrips = maxRoundTrips;
            this.maxBytesOf3 = maxBytesOf3;
            this.maxBytesOf6 = maxBytesOf6;
            this.maxBytesOf24 = maxBytesOf24;
        }

        int maxBytes(int nodes) {
            return nodes == 3 ? maxBytesOf3 : nodes == 6 ? maxBytesOf6 : maxBytesOf24;
        }
    }

    /** A measured request, and the requests that create its keys. */
    private record Sample(List<Request> setup, Request request) {}

    private final SplittableRandom random = new SplittableRandom(1);
    private final SoftAssertions softly = new SoftAssertions();

    @ParameterizedTest
    @ValueSource(ints = {3, 6, 24})
    void commandsStayWithinTheirRoundTripsAndBytes(int nodes) {
        ZonedCluster cluster = new ZonedCluster(nodes);
        for (Command command : Command.values()) {
            measure(cluster, command, true);
            if (nodes > 3) {
                measure(cluster, command, false);
            }
        }
        softly.assertAll();
    }

    /** Measures a command whose coordinator is, or is not, a replica of its first key. Other keys are anywhere. */
    private void measure(ZonedCluster cluster, Command command, boolean isReplica) {
        Ring ring = cluster.ring;
        List<Sample> samples = Stream.generate(this::newKey)
                .filter(key -> ring.owners(ring.partitionOf(key.slot()), 3).contains(COORDINATOR) == isReplica)
                .limit(WARM_UP + SAMPLES)
                .map(key -> sample(command, key))
                .toList();
        run(cluster, samples.stream().flatMap(sample -> sample.setup().stream()));
        run(cluster, samples.stream().limit(WARM_UP).map(Sample::request));
        cluster.takeBytes();

        DoubleSummaryStatistics roundTrips =
                run(cluster, samples.stream().skip(WARM_UP).map(Sample::request));

        Map<String, Long> byType = cluster.takeBytes();
        long bytes = byType.values().stream().mapToLong(Long::longValue).sum() / SAMPLES;
        byType.replaceAll((type, total) -> total / SAMPLES);
        int nodes = ring.members().size();
        String row = String.format(
                Locale.ROOT,
                "%2d nodes  %-12s %-11s  round trips %.1f (max %.1f)  bytes %6d  %s",
                nodes,
                command,
                isReplica ? "replica" : "non-replica",
                roundTrips.getAverage(),
                roundTrips.getMax(),
                bytes,
                byType);
        System.out.println(row);
        softly.assertThat(Math.round(roundTrips.getMax())).as(row).isBetween(1L, (long) command.maxRoundTrips);
        softly.assertThat(bytes).as(row).isLessThanOrEqualTo(command.maxBytes(nodes));
    }

    private static DoubleSummaryStatistics run(ZonedCluster cluster, Stream<Request> requests) {
        DoubleSummaryStatistics roundTrips = new DoubleSummaryStatistics();
        requests.forEachOrdered(request -> roundTrips.accept(cluster.run(COORDINATOR, request)));
        cluster.world.run(PAUSE);
        return roundTrips;
    }

    private Sample sample(Command command, Key key) {
        return switch (command) {
            case GET -> new Sample(List.of(set(key, bytes(100))), get(key));
            case SET -> twice(() -> set(key, bytes(100)));
            case INCR -> twice(() -> increment(key));
            case SET_NX -> new Sample(List.of(), setIfAbsent(key, bytes(16)));
            case HSET -> twice(() -> setFields(key, 0, 1));
            case MULTI -> multi(key, List.of());
            case SCRIPT -> multi(key, List.of(newKey()));
            case MSET ->
                setAll(Stream.concat(
                                Stream.of(key), Stream.generate(this::newKey).limit(19))
                        .toList());
            case EXPIRE_10_KB -> new Sample(List.of(set(key, bytes(10_000))), expire(key));
            case HSET_2_KB -> new Sample(List.of(setFields(key, 0, 80)), setFields(key, random.nextInt(80), 1));
            case SET_JSON -> twice(() -> set(key, SampleValues.json(random, 10_000)));
        };
    }

    private static Sample twice(Supplier<Request> request) {
        return new Sample(List.of(request.get()), request.get());
    }

    private static Request increment(Key key) {
        return update(key, pages -> (current, now) -> new Update.Put<>(incremented(current), Cell.NEVER, true));
    }

    private static Request setIfAbsent(Key key, byte[] value) {
        return update(
                key,
                pages -> (current, now) -> current == null
                        ? new Update.Put<>(TypedValue.string(value), Cell.NEVER, true, false)
                        : new Update.Keep<>(false));
    }

    private static Request expire(Key key) {
        return update(
                key,
                pages -> (current, now) -> current == null
                        ? new Update.Keep<>(false)
                        : new Update.Put<>(current.value(), now + 1_800_000, true));
    }

    private Request setFields(Key key, int first, int count) {
        List<byte[]> values = Stream.generate(() -> bytes(16)).limit(count).toList();
        return update(
                key,
                pages -> (current, now) -> new Update.Put<>(
                        withFields(HashFields.of(current, now, pages), first, values), Cell.NEVER, true));
    }

    private Sample multi(Key hash, List<Key> undeclaredHashes) {
        Key counter = newKey();
        Key string = newKey();
        List<byte[]> field = List.of(bytes(16));
        byte[] value = bytes(100);
        return new Sample(
                List.of(setFields(hash, 0, 1), increment(counter), set(string, bytes(100))),
                transact(List.of(hash, counter, string), (run, pages) -> {
                    stageFields(run, pages, hash, field);
                    run.put(counter, cell(incremented(run.get(counter))));
                    run.put(string, cell(TypedValue.string(value)), false);
                    undeclaredHashes.forEach(key -> stageFields(run, pages, key, field));
                }));
    }

    private Sample setAll(List<Key> keys) {
        return twice(() -> {
            Map<Key, byte[]> values = new LinkedHashMap<>();
            keys.forEach(key -> values.put(key, bytes(100)));
            return transact(
                    keys,
                    (run, pages) ->
                            values.forEach((key, value) -> run.put(key, cell(TypedValue.string(value)), false)));
        });
    }

    private static void stageFields(TransactionRun run, PageSource pages, Key key, List<byte[]> values) {
        long now = run.wallMillis();
        run.put(
                key,
                cell(withFields(HashFields.of(Cell.visible(run.get(key), now), now, pages.pages(key)), 0, values)));
    }

    private static TypedValue withFields(HashFields hash, int first, List<byte[]> values) {
        for (int index = 0; index < values.size(); index++) {
            hash.put(new BinaryString(("field:" + (first + index)).getBytes(UTF_8)), values.get(index), Cell.NEVER);
        }
        return hash.encode();
    }

    private static TypedValue incremented(@Nullable Cell current) {
        return TransactionCluster.counter(TransactionCluster.count(current) + 1, Version.ZERO)
                .value();
    }

    private static Cell cell(TypedValue value) {
        return new Cell.Live(Version.ZERO, Cell.NEVER, value);
    }

    private Key newKey() {
        return TransactionCluster.key("key:" + random.nextInt(10_000_000, 100_000_000));
    }

    private byte[] bytes(int length) {
        return SampleValues.incompressible(random, length);
    }
}
