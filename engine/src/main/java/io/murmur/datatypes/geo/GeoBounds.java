package io.murmur.datatypes.geo;

import java.util.List;

/** A range of longitudes and latitudes, in degrees. */
public record GeoBounds(double west, double south, double east, double north) {
    /** The area that can be indexed, which is that of the Web Mercator projection. */
    public static final GeoBounds INDEXED = new GeoBounds(-180, -85.05112878, 180, 85.05112878);

    static final GeoBounds GLOBE = new GeoBounds(-180, -90, 180, 90);

    /** Returns the bounds that extend the given distances, in meters, to both sides of a point. */
    static GeoBounds around(GeoPoint center, double halfWidth, double halfHeight) {
        double latitudes = Math.toDegrees(halfHeight / GeoPoint.EARTH_RADIUS);
        // A distance spans the most longitudes on the edge that is nearer to a pole.
        double scale = StrictMath.cos(Math.toRadians(Math.abs(center.latitude()) + latitudes));
        double longitudes = Math.toDegrees(halfWidth / GeoPoint.EARTH_RADIUS / scale);
        return new GeoBounds(
                center.longitude() - longitudes,
                center.latitude() - latitudes,
                center.longitude() + longitudes,
                center.latitude() + latitudes);
    }

    /** Returns whether a point is within the bounds or on an edge. */
    public boolean contains(GeoPoint point) {
        return point.longitude() >= west
                && point.longitude() <= east
                && point.latitude() >= south
                && point.latitude() <= north;
    }

    List<GeoPoint> corners() {
        return List.of(
                new GeoPoint(west, south),
                new GeoPoint(west, north),
                new GeoPoint(east, south),
                new GeoPoint(east, north));
    }
}
