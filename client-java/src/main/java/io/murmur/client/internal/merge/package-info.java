/**
 * Keeps the properties that only another version of the application knows when a stored value is replaced. It works on
 * the encoded bytes, in JSON or Java serialization. Start with {@link io.murmur.client.internal.merge.UnknownProperties}.
 */
@NullMarked
package io.murmur.client.internal.merge;

import org.jspecify.annotations.NullMarked;
