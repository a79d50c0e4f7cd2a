/**
 * Memory limits of the node process (docs/design/performance.md#memory-limits).
 * {@link io.murmur.node.memory.MemoryPlan} divides the memory among the parts of a node, and
 * {@link io.murmur.node.memory.HeapSizer} keeps the heap from growing far beyond its live data.
 */
@NullMarked
package io.murmur.node.memory;

import org.jspecify.annotations.NullMarked;
