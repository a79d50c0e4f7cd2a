/** Reports a migration's progress in a terminal, in a log and as metrics. */
@NullMarked
package io.murmur.migration.progress;

import org.jspecify.annotations.NullMarked;
