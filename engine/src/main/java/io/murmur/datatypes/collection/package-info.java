/**
 * The collection types {@link io.murmur.datatypes.collection.HashFields},
 * {@link io.murmur.datatypes.collection.MemberSet}, {@link io.murmur.datatypes.collection.ScoredMembers} and
 * {@link io.murmur.datatypes.collection.ElementList}.
 *
 * <p>Each type has two layouts. A small collection is <em>flat</em>: its cell holds all elements. A large one is
 * <em>paged</em>: its cell holds the {@link io.murmur.datatypes.tree.Root} of one or more trees. The public classes
 * implement the behaviour that both layouts share.
 */
@NullMarked
package io.murmur.datatypes.collection;

import org.jspecify.annotations.NullMarked;
