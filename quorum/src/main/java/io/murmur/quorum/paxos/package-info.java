/**
 * Atomic operations on one key, by CASPaxos (Rystsov, 2018). {@link io.murmur.quorum.paxos.CasCoordinator} starts them,
 * and a {@link io.murmur.spi.atomic.UpdateFunction} says what one does. {@code CasProposer} runs the protocol for
 * one key: read it first. {@code CasQueue} and {@code CasBatch} combine waiting operations, {@code PaxosRound} is one
 * phase, and {@code InDoubtProposals} resolves proposals with an unknown outcome. The acceptor is in the
 * {@code replica} package.
 */
@NullMarked
package io.murmur.quorum.paxos;

import org.jspecify.annotations.NullMarked;
