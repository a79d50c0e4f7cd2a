/**
 * Geospatial indexes, as in Redis: sorted sets whose scores encode a {@link io.murmur.datatypes.geo.GeoPoint}. Each
 * cell of a grid is one range of scores, so {@link io.murmur.datatypes.geo.GeoSearch} reads only members near the
 * searched area. Angles are in degrees and distances in meters. All types are immutable.
 */
@NullMarked
package io.murmur.datatypes.geo;

import org.jspecify.annotations.NullMarked;
