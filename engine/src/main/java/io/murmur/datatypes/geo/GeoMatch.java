package io.murmur.datatypes.geo;

import io.murmur.datatypes.collection.BinaryString;

/**
 * A member that a search has found.
 *
 * @param meters the distance from the center of the searched area
 */
public record GeoMatch(BinaryString member, double score, double meters) {}
