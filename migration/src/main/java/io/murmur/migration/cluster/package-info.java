/** Access to the Murmur cache that receives the data. */
@NullMarked
package io.murmur.migration.cluster;

import org.jspecify.annotations.NullMarked;
