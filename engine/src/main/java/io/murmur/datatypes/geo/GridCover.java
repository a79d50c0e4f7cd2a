package io.murmur.datatypes.geo;

import java.util.Arrays;
import java.util.List;

/**
 * Selects the cells to search for a shape: the cell of its center, and up to eight neighbours. Their size and order
 * match Redis, because they determine the order of unsorted results.
 */
final class GridCover {
    private static final double HALF_EQUATOR_METERS = 20_037_726.37;

    /** The offsets of the cells from the center cell, to the east and to the north, in the order of the search. */
    private static final int[][] SEARCH_ORDER = {
        {0, 0}, {0, 1}, {0, -1}, {1, 0}, {-1, 0}, {1, 1}, {-1, 1}, {1, -1}, {-1, -1}
    };

    private GridCover() {}

    static List<GridCell> of(GeoShape shape) {
        GeoBounds area = shape.bounds();
        GridCell center = centerCell(shape);
        // At level 1, the neighbours on opposite sides are the same cell.
        return Arrays.stream(SEARCH_ORDER)
                .filter(offset -> center.level() == 1 || extendsBeyond(area, center.bounds(), offset[0], offset[1]))
                .map(offset -> center.moved(offset[0], offset[1]))
                .distinct()
                .toList();
    }

    private static boolean extendsBeyond(GeoBounds area, GeoBounds cell, int east, int north) {
        return (east == 0 || (east > 0 ? area.east() >= cell.east() : area.west() <= cell.west()))
                && (north == 0 || (north > 0 ? area.north() >= cell.north() : area.south() <= cell.south()));
    }

    private static GridCell centerCell(GeoShape shape) {
        int level = level(shape.radius(), Math.abs(shape.center().latitude()));
        GridCell cell = GridCell.of(shape.center(), level, GeoBounds.INDEXED);
        GeoBounds area = shape.bounds();
        boolean isCovered = cell.moved(-1, 0).bounds().west() <= area.west()
                && cell.moved(0, -1).bounds().south() <= area.south()
                && cell.moved(1, 0).bounds().east() >= area.east()
                && cell.moved(0, 1).bounds().north() >= area.north();
        return isCovered || level == 1 ? cell : GridCell.of(shape.center(), level - 1, GeoBounds.INDEXED);
    }

    /** Returns a level whose cells are about as high as the radius. Near the poles, cells are narrower. */
    private static int level(double radius, double latitude) {
        int halvings = Math.getExponent(Math.nextDown(HALF_EQUATOR_METERS / Math.abs(radius)));
        int polarCorrection = latitude > 80 ? 2 : latitude > 66 ? 1 : 0;
        return Math.clamp((long) halvings - polarCorrection, 1, GridCell.MAX_LEVEL);
    }
}
