/** Compares the two sides of a migration while writes continue. */
@NullMarked
package io.murmur.migration.verify;

import org.jspecify.annotations.NullMarked;
