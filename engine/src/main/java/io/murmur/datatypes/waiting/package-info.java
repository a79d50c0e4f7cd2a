/**
 * Wakes the commands that wait for a key to change, such as {@code BLPOP}
 * (docs/design/collections.md#waiting-for-keys).
 */
@NullMarked
package io.murmur.datatypes.waiting;

import org.jspecify.annotations.NullMarked;
