package io.murmur.redis.command.data;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.murmur.datatypes.geo.GeoPoint;
import io.murmur.redis.command.Commands;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.CommandTable;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class GeoCommandsTest {
    private final Transcript transcript = new Transcript();
    private final CommandLine line = transcript.commands;
    private final Random random = new Random(1);

    @Test
    void repliesAsRedisAndValkeyDo() {
        transcript.check("""
                > GEOADD g 13.361389 38.115556 a 0.00001 0 b 180 85.05112878 corner
                3
                > GEOPOS g a corner absent
                [["13.361389338970184", "38.1155563954963"], ["180", "85.05112878"], nil]
                > GEOHASH g a corner
                ["sqc8b49rny0", "bp05b5048p0"]
                > GEODIST g a b
                "4454732.8518"
                > GEOSEARCH g FROMLONLAT 13 38 BYRADIUS 100 km WITHHASH WITHDIST
                [["a", "34.1601", 3479099956230698]]
                > GEOSEARCH g BYPOLYGON 3 12 37 15 37 13 40 WITHDIST
                [["a", "12295.6568"]]
                > GEOADD g 1 1 valid 1 100 invalid
                (error) ERR invalid longitude,latitude pair 1.000000,100.000000
                > ZCARD g
                3
                """);
    }

    @Test
    void memberNamedStoreIsNotTakenForOption() {
        Commands commands = new Commands(CommandTable.rows());
        CommandRequest search = CommandRequest.of("GEORADIUSBYMEMBER", "g", "store", "1", "m");
        assertEquals(1, commands.of(search).keys().of(search).size());
        CommandRequest store = CommandRequest.of("GEORADIUS", "g", "1", "1", "1", "m", "STORE", "a", "STOREDIST", "b");
        assertArrayEquals(new byte[] {'b'}, commands.of(store).keys().of(store).getLast());
    }

    @Test
    void searchFindsAllMembersButFetchesOnlyNearbyPages() {
        List<GeoPoint> points = Stream.generate(this::randomPoint).limit(20_000).toList();
        line.execute(IntStream.range(0, points.size())
                .mapToObj(i -> text(points.get(i)) + " " + i + "x".repeat(60))
                .collect(Collectors.joining(" ", "GEOADD g ", "")));
        long allPages = pagesFor("GEORADIUS g 0 0 30000 km STORE found", "20000");
        assertTrue(pagesFor("GEORADIUS g 0 0 30000 km COUNT 3 ANY STORE few", "3") < allPages / 10);
        for (int i = 0; i < 20; i++) {
            GeoPoint center = randomPoint();
            long count = points.stream()
                    .filter(point -> center.distanceTo(point) <= 200_000)
                    .count();
            assertTrue(pagesFor("GEORADIUS g " + text(center) + " 200 km STORE few", Long.toString(count))
                    < allPages / 10);
        }
    }

    private GeoPoint randomPoint() {
        return GeoPoint.ofScore((double) random.nextLong(1L << 52));
    }

    private static String text(GeoPoint point) {
        return point.longitude() + " " + point.latitude();
    }

    private long pagesFor(String command, String expectedReply) {
        long before = line.keyspace.fetchedPages();
        assertEquals(expectedReply, line.execute(command), command);
        return line.keyspace.fetchedPages() - before;
    }
}
