package io.murmur.spi;

import io.murmur.model.NodeId;
import io.murmur.protocol.Message;

/**
 * Sends messages to other nodes, and replies to clients, on a best-effort basis.
 *
 * <p>Messages may be lost, delayed, duplicated or reordered. {@code send} never blocks or throws: a message for an
 * unknown, unreachable or congested node is dropped and counted. A message to the local node is delivered after the
 * current task, never inline. A message must not change after it is sent, because it may be encoded later. Use only on
 * the owning thread.
 */
public interface Network {

    void send(NodeId to, Message message);
}
