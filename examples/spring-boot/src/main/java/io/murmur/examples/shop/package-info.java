/** A web application that stores products in PostgreSQL and caches them in Murmur. */
@NullMarked
package io.murmur.examples.shop;

import org.jspecify.annotations.NullMarked;
