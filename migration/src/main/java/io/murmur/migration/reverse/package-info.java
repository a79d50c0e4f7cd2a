/** Keeps the old Redis up to date from Murmur's change feeds after a cut-over. */
@NullMarked
package io.murmur.migration.reverse;

import org.jspecify.annotations.NullMarked;
