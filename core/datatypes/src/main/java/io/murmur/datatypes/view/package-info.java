/**
 * Executes the operations of the Java client's map, set, sorted-set and queue views. Start with
 * {@link io.murmur.datatypes.view.ViewCoordinator}.
 */
@NullMarked
package io.murmur.datatypes.view;

import org.jspecify.annotations.NullMarked;
