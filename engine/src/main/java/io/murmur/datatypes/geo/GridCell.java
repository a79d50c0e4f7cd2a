package io.murmur.datatypes.geo;

/** A cell of the grid that has {@code 2^level} columns and rows, counted from the southwest. */
record GridCell(int level, long column, long row) {
    /**
     * The level of the finest grid, whose cells are the scores. The 52 bits of such a cell fit into a double exactly.
     */
    static final int MAX_LEVEL = 26;

    private static final long ROW_BITS = 0x5555_5555_5555_5555L;

    /** Returns the cell of a point in a grid over {@code area}. */
    static GridCell of(GeoPoint point, int level, GeoBounds area) {
        double x = (point.longitude() - area.west()) / (area.east() - area.west());
        double y = (point.latitude() - area.south()) / (area.north() - area.south());
        return new GridCell(level, (long) Math.scalb(x, level), (long) Math.scalb(y, level));
    }

    /** Returns the cell at {@link #MAX_LEVEL} that has the given {@link #bits}. */
    static GridCell ofBits(long bits) {
        return new GridCell(MAX_LEVEL, Long.compress(bits, ~ROW_BITS), Long.compress(bits, ROW_BITS));
    }

    /** Returns the position on the Z-order curve, which interleaves the bits of the column and the row. */
    long bits() {
        return Long.expand(column, ~ROW_BITS) | Long.expand(row, ROW_BITS);
    }

    /** Returns the lowest score within the cell. */
    double startScore() {
        return Math.scalb((double) bits(), 2 * (MAX_LEVEL - level));
    }

    /** Returns the lowest score after the cell. */
    double endScore() {
        return Math.scalb((double) (bits() + 1), 2 * (MAX_LEVEL - level));
    }

    /** Returns the cell at an offset. The grid wraps around at its edges. */
    GridCell moved(int east, int north) {
        long mask = (1L << level) - 1;
        return new GridCell(
                level, east == 0 ? column : (column + east) & mask, north == 0 ? row : (row + north) & mask);
    }

    /** Returns the edges of the cell in the grid over {@link GeoBounds#INDEXED}. */
    GeoBounds bounds() {
        GeoBounds area = GeoBounds.INDEXED;
        return new GeoBounds(
                edge(column, area.west(), area.east()),
                edge(row, area.south(), area.north()),
                edge(column + 1, area.west(), area.east()),
                edge(row + 1, area.south(), area.north()));
    }

    private double edge(long index, double min, double max) {
        return min + Math.scalb((double) index, -level) * (max - min);
    }
}
