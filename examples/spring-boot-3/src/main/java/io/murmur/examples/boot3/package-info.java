/** A minimal application that uses the Murmur starter with Spring Boot 3.5. */
@NullMarked
package io.murmur.examples.boot3;

import org.jspecify.annotations.NullMarked;
