/**
 * Executes the operations of the Java client's map, set, sorted-set, list and queue views. Start with
 * {@link io.murmur.datatypes.operation.ViewCoordinator}.
 */
@NullMarked
package io.murmur.datatypes.operation;

import org.jspecify.annotations.NullMarked;
