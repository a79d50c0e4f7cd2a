/** Runs a migration: its main loop, state folder, control socket and cut-over. */
@NullMarked
package io.murmur.migration;

import org.jspecify.annotations.NullMarked;
