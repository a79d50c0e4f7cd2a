package io.murmur.datatypes.geo;

import java.util.DoubleSummaryStatistics;
import java.util.List;

/** An area to search. All lengths are in meters, and are not negative. */
public sealed interface GeoShape {
    /** Returns the point from which distances are measured. */
    GeoPoint center();

    /** Returns the approximate distance from the center to the farthest point. */
    double radius();

    /** Returns the approximate extent, which may reach beyond the valid coordinates. */
    GeoBounds bounds();

    /** Returns whether a point is within the area. */
    boolean contains(GeoPoint point);

    /** The points within a distance of the center. */
    record Circle(GeoPoint center, double radius) implements GeoShape {
        @Override
        public GeoBounds bounds() {
            return GeoBounds.around(center, radius, radius);
        }

        @Override
        public boolean contains(GeoPoint point) {
            return center.distanceTo(point) <= radius;
        }
    }

    /** An area that has the same width at each of its latitudes. */
    record Box(GeoPoint center, double width, double height) implements GeoShape {
        @Override
        public double radius() {
            return StrictMath.hypot(width / 2, height / 2);
        }

        @Override
        public GeoBounds bounds() {
            return GeoBounds.around(center, width / 2, height / 2);
        }

        @Override
        public boolean contains(GeoPoint point) {
            GeoPoint onAxis = new GeoPoint(center.longitude(), point.latitude());
            return center.distanceTo(onAxis) <= height / 2 && point.distanceTo(onAxis) <= width / 2;
        }
    }

    /** A polygon whose edges are straight in the plane of longitude and latitude. */
    record Polygon(List<GeoPoint> vertices, GeoPoint center, GeoBounds bounds) implements GeoShape {
        /** Creates a polygon from at least three vertices. Its center is their mean on the sphere. */
        public static Polygon of(List<GeoPoint> vertices) {
            DoubleSummaryStatistics x =
                    vertices.stream().mapToDouble(GeoPoint::longitude).summaryStatistics();
            DoubleSummaryStatistics y =
                    vertices.stream().mapToDouble(GeoPoint::latitude).summaryStatistics();
            return new Polygon(
                    List.copyOf(vertices),
                    mean(vertices),
                    new GeoBounds(x.getMin(), y.getMin(), x.getMax(), y.getMax()));
        }

        private static GeoPoint mean(List<GeoPoint> points) {
            double x = 0;
            double y = 0;
            double z = 0;
            for (GeoPoint point : points) {
                double longitude = Math.toRadians(point.longitude());
                double latitude = Math.toRadians(point.latitude());
                x += StrictMath.cos(latitude) * StrictMath.cos(longitude);
                y += StrictMath.cos(latitude) * StrictMath.sin(longitude);
                z += StrictMath.sin(latitude);
            }
            return new GeoPoint(
                    Math.toDegrees(StrictMath.atan2(y, x)),
                    Math.toDegrees(StrictMath.atan2(z, StrictMath.hypot(x, y))));
        }

        @Override
        public double radius() {
            return bounds.corners().stream()
                    .mapToDouble(center::distanceTo)
                    .max()
                    .orElseThrow();
        }

        @Override
        public boolean contains(GeoPoint point) {
            return bounds.contains(point) && countEdgesEastOf(point) % 2 == 1;
        }

        private int countEdgesEastOf(GeoPoint point) {
            int count = 0;
            GeoPoint from = vertices.getLast();
            for (GeoPoint to : vertices) {
                if ((from.latitude() > point.latitude()) != (to.latitude() > point.latitude())) {
                    double fraction = (point.latitude() - from.latitude()) / (to.latitude() - from.latitude());
                    if (point.longitude() < from.longitude() + fraction * (to.longitude() - from.longitude())) {
                        count++;
                    }
                }
                from = to;
            }
            return count;
        }
    }
}
