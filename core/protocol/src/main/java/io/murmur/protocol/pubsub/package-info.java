/**
 * Publish/subscribe between Java clients and nodes (docs/design/changes.md#topics): the parts of its messages, and the
 * rules that need no I/O.
 */
@NullMarked
package io.murmur.protocol.pubsub;

import org.jspecify.annotations.NullMarked;
