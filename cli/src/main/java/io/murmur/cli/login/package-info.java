/**
 * Command-line options for logging in to a node that has security enabled.
 */
@NullMarked
package io.murmur.cli.login;

import org.jspecify.annotations.NullMarked;
