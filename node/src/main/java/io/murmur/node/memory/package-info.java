/**
 * Who may take how much of the heap ([decision 0028](docs/decisions/0028-bytes-under-way.md)).
 *
 * <ul>
 *   <li>{@link io.murmur.node.memory.HeapShares}: what each part of a node gets of a heap.
 *   <li>{@link io.murmur.node.memory.ByteBudget}: bytes that many connections share, in the order in which they asked.
 *   <li>{@link io.murmur.node.memory.BudgetShare}: what one connection has of it.
 *   <li>{@link io.murmur.node.memory.HeapTrimmer}: that a heap does not grow far beyond what it holds.
 * </ul>
 */
@NullMarked
package io.murmur.node.memory;

import org.jspecify.annotations.NullMarked;
