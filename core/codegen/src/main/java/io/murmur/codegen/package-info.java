/** The annotation processor that generates codecs from the records of messages. It runs only during the build. */
@NullMarked
package io.murmur.codegen;

import org.jspecify.annotations.NullMarked;
