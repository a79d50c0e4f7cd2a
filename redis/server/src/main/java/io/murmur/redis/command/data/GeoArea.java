package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.check;
import static io.murmur.redis.resp.CommandException.checkSyntax;
import static io.murmur.redis.resp.CommandException.require;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.ScoredMembers;
import io.murmur.datatypes.geo.GeoMatch;
import io.murmur.datatypes.geo.GeoPoint;
import io.murmur.datatypes.geo.GeoShape;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Parses the arguments that describe the area of a geo search. */
final class GeoArea {
    /** Bounds the time for testing one member. */
    private static final int MAX_VERTICES = 10_000;

    private final CommandRequest request;
    private @Nullable GeoPoint center;
    private @Nullable BinaryString centerMember;
    private @Nullable Function<GeoPoint, GeoShape> shapeAround;
    private double unitMeters = 1;

    // An option may be repeated, but excludes the other options that set the same part of the area.
    private @Nullable String centerOption;
    private @Nullable String shapeOption;

    GeoArea(CommandRequest request) {
        this.request = request;
    }

    /**
     * Parses an upper-case option whose arguments start at {@code index}, and returns the index after them.
     *
     * @throws CommandException if the option is unknown or invalid
     */
    int parse(String option, int index) {
        int count = switch (option) {
            case "FROMMEMBER", "BYPOLYGON" -> 1;
            case "FROMLONLAT", "BYRADIUS" -> 2;
            case "BYBOX" -> 3;
            default -> throw CommandException.syntax();
        };
        checkSyntax(index + count <= request.size());
        if (option.startsWith("FROM") || option.equals("BYPOLYGON")) {
            centerOption = exclusive(centerOption, option);
        }
        if (option.startsWith("BY")) {
            shapeOption = exclusive(shapeOption, option);
        }
        switch (option) {
            case "FROMMEMBER" -> centerMember = new BinaryString(request.argument(index));
            case "FROMLONLAT" -> center = GeoFormat.point(request, index);
            case "BYRADIUS" -> parseCircle(index);
            case "BYBOX" -> parseBox(index);
            default -> count += 2 * parsePolygon(index);
        }
        return index + count;
    }

    private static String exclusive(@Nullable String previous, String option) {
        checkSyntax(previous == null || previous.equals(option));
        return option;
    }

    private void parseCircle(int index) {
        double radius = GeoFormat.length(request, index, "radius");
        check(radius >= 0, "ERR radius cannot be negative");
        unitMeters = GeoFormat.unit(request, index + 1);
        shapeAround = point -> new GeoShape.Circle(point, radius * unitMeters);
    }

    private void parseBox(int index) {
        double width = GeoFormat.length(request, index, "width");
        double height = GeoFormat.length(request, index + 1, "height");
        check(width >= 0 && height >= 0, "ERR height or width cannot be negative");
        unitMeters = GeoFormat.unit(request, index + 2);
        shapeAround = point -> new GeoShape.Box(point, width * unitMeters, height * unitMeters);
    }

    /** Parses a polygon, and returns its number of vertices. */
    private int parsePolygon(int index) {
        long count = CommandRequest.integer(request.argument(index), "ERR invalid number of vertices");
        if (count < 3 || count > (request.size() - index - 1) / 2) {
            throw new CommandException("ERR GEOSEARCH BYPOLYGON must have at least 3 vertices");
        }
        check(count <= MAX_VERTICES, "ERR BYPOLYGON takes at most " + MAX_VERTICES + " vertices; simplify the polygon");
        GeoShape polygon = GeoShape.Polygon.of(IntStream.range(0, (int) count)
                .mapToObj(i -> GeoFormat.point(request, index + 1 + 2 * i))
                .toList());
        center = polygon.center();
        shapeAround = ignored -> polygon;
        return (int) count;
    }

    /** Rejects an area that lacks a center or a shape. */
    void checkComplete() {
        if (centerOption == null || shapeOption == null) {
            String options = centerOption == null ? "FROMMEMBER or FROMLONLAT" : "BYRADIUS and BYBOX";
            throw new CommandException("ERR exactly one of " + options + " can be specified for " + request.text(0));
        }
    }

    /**
     * Returns the shape of a complete area.
     *
     * @throws CommandException if the center is a member that the set does not have
     */
    GeoShape shapeIn(ScoredMembers set) {
        Double score = centerMember == null ? null : set.score(centerMember);
        GeoPoint point =
                require(score == null ? center : GeoPoint.ofScore(score), "ERR could not decode requested zset member");
        return Objects.requireNonNull(shapeAround).apply(point);
    }

    /** Returns the distance of a match in the unit of the request. */
    double distanceOf(GeoMatch match) {
        return match.meters() / unitMeters;
    }
}
