/** The base class and the options that commands share. */
@NullMarked
package io.murmur.cli.common;

import org.jspecify.annotations.NullMarked;
