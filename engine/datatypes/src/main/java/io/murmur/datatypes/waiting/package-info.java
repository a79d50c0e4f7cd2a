/** Wakes the commands that wait for a key to change, such as {@code BLPOP} (decision 0064). */
@NullMarked
package io.murmur.datatypes.waiting;

import org.jspecify.annotations.NullMarked;
