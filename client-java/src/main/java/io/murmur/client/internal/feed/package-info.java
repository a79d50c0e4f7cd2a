/** Change feeds and consumer groups. */
@NullMarked
package io.murmur.client.internal.feed;

import org.jspecify.annotations.NullMarked;
