package io.murmur.datatypes.geo;

import io.murmur.datatypes.collection.ScoredMembers;
import io.murmur.datatypes.collection.ScoredMembers.Scored;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Finds the members of a sorted set that are within an area. */
public final class GeoSearch {
    private GeoSearch() {}

    /**
     * Returns the members within a shape, ordered by grid cell and then by score.
     *
     * @param limit the positive number of matches after which the search stops reading
     * @throws io.murmur.datatypes.tree.MissingPages if a page is not in memory
     */
    public static List<GeoMatch> find(ScoredMembers set, GeoShape shape, int limit) {
        List<GridCell> cells = GridCover.of(shape);
        set.prefetchScores(cells.stream()
                .flatMap(cell -> Stream.of(cell.startScore(), cell.endScore()))
                .toList());
        List<GeoMatch> matches = new ArrayList<>();
        long examined = 0;
        for (GridCell cell : cells) {
            int from = set.countBelow(cell.startScore(), false);
            int end = set.countBelow(cell.endScore(), false);
            while (from < end && matches.size() < limit) {
                // The batches grow, so that a search with rare matches needs few rounds of fetching.
                int length = (int) Math.min(end - from, limit + examined);
                addMatches(set.range(from, from + length), shape, matches);
                from += length;
                examined += length;
            }
        }
        return matches.subList(0, Math.min(limit, matches.size()));
    }

    private static void addMatches(List<Scored> candidates, GeoShape shape, List<GeoMatch> matches) {
        for (Scored candidate : candidates) {
            GeoPoint point = GeoPoint.ofScore(candidate.score());
            if (shape.contains(point)) {
                matches.add(new GeoMatch(
                        candidate.member(), candidate.score(), shape.center().distanceTo(point)));
            }
        }
    }
}
