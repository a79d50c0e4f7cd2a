/** The keys, values and interfaces that all parts of a migration share. */
@NullMarked
package io.murmur.migration.data;

import org.jspecify.annotations.NullMarked;
