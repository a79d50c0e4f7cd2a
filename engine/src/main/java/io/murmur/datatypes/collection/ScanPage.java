package io.murmur.datatypes.collection;

import java.util.List;

/**
 * The result of one step of a scan.
 *
 * @param <T> the element type
 * @param elements may be empty even though more steps follow
 * @param cursor the cursor for the next step, or 0 if the scan is complete
 */
public record ScanPage<T>(List<T> elements, long cursor) {}
