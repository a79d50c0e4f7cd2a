/** Interprets the values that older releases have stored. */
@NullMarked
package io.murmur.model.legacy;

import org.jspecify.annotations.NullMarked;
