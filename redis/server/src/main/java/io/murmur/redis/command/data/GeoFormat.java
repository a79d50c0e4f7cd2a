package io.murmur.redis.command.data;

import io.murmur.datatypes.geo.GeoBounds;
import io.murmur.datatypes.geo.GeoPoint;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import java.math.BigDecimal;
import java.util.Locale;

/** Parses and formats the coordinates and distances of the geo commands. */
final class GeoFormat {
    private GeoFormat() {}

    /** Parses a longitude and the latitude that follows it. */
    static GeoPoint point(CommandRequest request, int index) {
        GeoPoint point =
                new GeoPoint(ScoreRange.score(request.argument(index)), ScoreRange.score(request.argument(index + 1)));
        if (!GeoBounds.INDEXED.contains(point)) {
            throw new CommandException(String.format(
                            Locale.ROOT,
                            "ERR invalid longitude,latitude pair %f,%f",
                            point.longitude(),
                            point.latitude())
                    .replace("Infinity", "inf"));
        }
        return point;
    }

    /** Parses a length. The error for a malformed number includes {@code name}. */
    static double length(CommandRequest request, int index, String name) {
        Double length = ScoreRange.number(request.argument(index));
        if (length == null) {
            throw new CommandException("ERR need numeric " + name);
        }
        return length;
    }

    /** Parses a unit, and returns its length in meters. */
    static double unit(CommandRequest request, int index) {
        return switch (request.truncated(index).toLowerCase(Locale.ROOT)) {
            case "m" -> 1;
            case "km" -> 1000;
            case "ft" -> 0.3048;
            case "mi" -> 1609.34;
            default -> throw new CommandException("ERR unsupported unit provided. please use M, KM, FT, MI");
        };
    }

    /** Formats a distance with four decimal places. It is a string in RESP3 too. */
    static Reply distance(double distance) {
        return Reply.bulk(
                BigDecimal.valueOf((long) Math.rint(distance * 10_000), 4).toPlainString());
    }

    static Reply coordinates(GeoPoint point) {
        return Reply.array(new Reply.Real(point.longitude()), new Reply.Real(point.latitude()));
    }
}
