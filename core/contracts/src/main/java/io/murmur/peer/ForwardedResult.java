package io.murmur.peer;

import io.murmur.model.Cell;
import io.murmur.model.Version;
import io.murmur.protocol.Message;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.schema.Wire.As;
import org.jspecify.annotations.Nullable;

/**
 * Reports that a {@link ForwardedOperation} has succeeded.
 *
 * @param version the version of the cell that was written or read, or null if the key had none
 * @param value the value or tombstone that was read; null for a write
 * @param holders the number of replicas that hold the cell
 */
@Wire(98)
public record ForwardedResult(
        long id,
        long epoch,
        @Nullable Version version,
        @Nullable Cell value,
        @As("byte") int holders) implements PeerMessage, Message.Reply {}
