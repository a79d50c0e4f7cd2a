@NullMarked
package io.murmur.cli.shell;

import org.jspecify.annotations.NullMarked;
