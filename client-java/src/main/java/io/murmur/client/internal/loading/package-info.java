/** Read-through caching with load leases. */
@NullMarked
package io.murmur.client.internal.loading;

import org.jspecify.annotations.NullMarked;
