/** The result types, and the conversion of failures to exceptions. */
@NullMarked
package io.murmur.client.internal.result;

import org.jspecify.annotations.NullMarked;
