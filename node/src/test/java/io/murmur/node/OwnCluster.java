package io.murmur.node;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Gives a test a new {@link SharedCluster} that no other test uses. For tests that read counters since the start of a
 * node, or that leave state behind which clearing the caches does not remove.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@interface OwnCluster {}
