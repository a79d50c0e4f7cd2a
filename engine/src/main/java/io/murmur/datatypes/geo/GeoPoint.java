package io.murmur.datatypes.geo;

/** A position on Earth, in degrees. */
public record GeoPoint(double longitude, double latitude) {
    /** The radius, in meters, of the sphere that Redis uses. */
    static final double EARTH_RADIUS = 6_372_797.560856;

    private static final String GEOHASH_DIGITS = "0123456789bcdefghjkmnpqrstuvwxyz";
    private static final int DIGIT_BITS = 5;

    /** Returns the center of the cell that a score encodes. Any score gives a point in {@link GeoBounds#INDEXED}. */
    public static GeoPoint ofScore(double score) {
        GeoBounds cell = GridCell.ofBits((long) score).bounds();
        return new GeoPoint(
                Math.min((cell.west() + cell.east()) / 2, GeoBounds.INDEXED.east()),
                Math.min((cell.south() + cell.north()) / 2, GeoBounds.INDEXED.north()));
    }

    /** Returns the score of this point, which must be in {@link GeoBounds#INDEXED}. */
    public long score() {
        return GridCell.of(this, GridCell.MAX_LEVEL, GeoBounds.INDEXED).bits();
    }

    /** Returns the standard geohash with ten digits, followed by a zero as in Redis. */
    public String geohash() {
        long bits = GridCell.of(this, GridCell.MAX_LEVEL, GeoBounds.GLOBE).bits();
        StringBuilder text = new StringBuilder();
        for (int shift = 2 * GridCell.MAX_LEVEL - DIGIT_BITS; shift >= 0; shift -= DIGIT_BITS) {
            text.append(GEOHASH_DIGITS.charAt((int) ((bits >>> shift) % GEOHASH_DIGITS.length())));
        }
        return text.append('0').toString();
    }

    /** Returns the great-circle distance in meters, by the haversine formula. All platforms give the same result. */
    public double distanceTo(GeoPoint other) {
        double from = Math.toRadians(latitude);
        double to = Math.toRadians(other.latitude);
        if (longitude == other.longitude) {
            return EARTH_RADIUS * Math.abs(to - from);
        }
        double north = StrictMath.sin((to - from) / 2);
        double east = StrictMath.sin((Math.toRadians(other.longitude) - Math.toRadians(longitude)) / 2);
        double haversine = north * north + StrictMath.cos(from) * StrictMath.cos(to) * east * east;
        return 2 * EARTH_RADIUS * StrictMath.asin(Math.sqrt(Math.min(haversine, 1)));
    }
}
