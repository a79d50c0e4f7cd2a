/**
 * The messages between a client and a node, as records in sealed families.
 *
 * <ul>
 *   <li>{@link Message}: the root type, and how a reply is matched to its request.
 *   <li>{@link Handshake}: opens every connection, with a client's {@link WireCredentials} or a node's
 *       {@link IdentityClaim}.
 *   <li>{@link ClientRequest}, {@link ClientReply}: operations and their results, with {@link AtomicOperation},
 *       {@link IdempotencyKey} and {@link ChangePosition}.
 *   <li>{@link Failure}: why a request failed, and what is known about its effect.
 *   <li>{@link Trace}: the steps that a request took at its coordinator.
 * </ul>
 */
@NullMarked
package io.murmur.protocol;

import org.jspecify.annotations.NullMarked;
