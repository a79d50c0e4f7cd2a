package io.murmur.client.internal.view;

import io.murmur.model.Key;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ClientRequest;
import org.jspecify.annotations.Nullable;

/** Runs the operations of views as part of a transaction. */
public interface ViewTransaction {

    Elements execute(ClientRequest.View request);

    /** Returns the value that the transaction has read from a map's field, or null if there is none. */
    default byte @Nullable [] readValue(Key key, byte[] field) {
        return null;
    }
}
