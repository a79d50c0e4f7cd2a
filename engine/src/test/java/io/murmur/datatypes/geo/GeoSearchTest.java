package io.murmur.datatypes.geo;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.ScoredMembers;
import io.murmur.datatypes.tree.MemoryPages;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GeoSearchTest {
    @Test
    void matchesTheExamplesInTheRedisManual() {
        long score = new GeoPoint(13.361389, 38.115556).score();
        GeoPoint palermo = GeoPoint.ofScore((double) score);
        GeoPoint catania = GeoPoint.ofScore(3479447370796909.0);

        assertThat(score).isEqualTo(3479099956230698L);
        assertThat(palermo.geohash()).isEqualTo("sqc8b49rny0");
        assertThat(palermo.distanceTo(catania)).isBetween(166274.1515, 166274.1517);
        GeoPoint center = new GeoPoint(15, 37);
        assertThat(new GeoShape.Box(center, 300_000, 260_000).contains(palermo)).isTrue();
        assertThat(new GeoShape.Box(center, 260_000, 300_000).contains(palermo)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "179.9, 10", "-180, -45", "20, 70", "-90, -83"})
    void findsWhatAFullScanFindsAtTheEdgesOfTheGrid(double longitude, double latitude) {
        Random random = new Random(1);
        ScoredMembers set = ScoredMembers.empty(MemoryPages.none());
        for (int i = 0; i < 200; i++) {
            GeoPoint point = new GeoPoint(
                    Math.IEEEremainder(longitude + random.nextDouble(-2, 2), 360), latitude + random.nextDouble(-2, 2));
            set.put(new BinaryString(new byte[] {(byte) i}), (double) point.score());
        }
        GeoPoint center = new GeoPoint(longitude, latitude);

        for (GeoShape shape : List.of(new GeoShape.Circle(center, 90_000), new GeoShape.Box(center, 300_000, 60_000))) {
            List<BinaryString> expected = set.sorted().stream()
                    .filter(scored -> shape.contains(GeoPoint.ofScore(scored.score())))
                    .map(ScoredMembers.Scored::member)
                    .toList();
            assertThat(GeoSearch.find(set, shape, Integer.MAX_VALUE))
                    .map(GeoMatch::member)
                    .containsExactlyInAnyOrderElementsOf(expected);
            assertThat(GeoSearch.find(set, shape, 3)).hasSize(3);
        }
    }
}
