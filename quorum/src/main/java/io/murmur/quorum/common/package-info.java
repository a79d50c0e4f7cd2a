/**
 * The settings, environment, counters and failure rules that replicas and coordinators both use.
 */
@NullMarked
package io.murmur.quorum.common;

import org.jspecify.annotations.NullMarked;
