/**
 * JSON codecs for Jackson 2 and 3. Both are optional dependencies, so only the classes that are named after a version
 * may refer to it. {@link io.murmur.client.internal.json.JsonCodecs} selects the version.
 */
@NullMarked
package io.murmur.client.internal.json;

import org.jspecify.annotations.NullMarked;
