/** Access to the Murmur cache that receives the data. */
@NullMarked
package io.murmur.migration.target;

import org.jspecify.annotations.NullMarked;
