package io.murmur.migration.load;

import com.google.common.primitives.Bytes;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.internal.cache.CacheRequests;
import io.murmur.client.internal.cache.InternalCache;
import io.murmur.client.internal.connection.Futures;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageLists;
import io.murmur.datatypes.tree.PageName;
import io.murmur.model.Key;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ClientRequest.TransferStep;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Sends the {@link ClientRequest.Transfer}s for the collection at one key. Methods fail with
 * {@link io.murmur.client.MurmurException} if a request does. Thread-safe.
 */
public final class TransferClient {

    private final CacheRequests requests;
    private final Key key;

    public TransferClient(MurmurClient client, Key key) {
        // Transfers need the client's routing, retries and security, but are not part of its API.
        Cache<byte[], byte[]> cache = client.cache(key.cache(), Codec.bytes(), Codec.bytes());
        this.requests = ((InternalCache<byte[], byte[]>) cache.async()).requests();
        this.key = key;
    }

    /** Reads up to 8 MiB of the given pages, in any order. Returns none only if the first page is missing. */
    public List<Page> read(List<PageName> names) {
        byte[] encoded = Bytes.concat(names.stream().map(PageName::bytes).toArray(byte[][]::new));
        List<Page> pages = PageLists.decode(call(TransferStep.READ, encoded));
        if (!pages.isEmpty()) {
            return pages;
        }
        byte[] content = call(TransferStep.READ_ONE, names.getFirst().bytes());
        return content.length == 0 ? List.of() : List.of(new Page(names.getFirst(), content));
    }

    /** Prevents the deletion of a collection's pages for a minute. */
    public void retain(CollectionId id) {
        call(TransferStep.RETAIN, id.bytes());
    }

    private byte[] call(TransferStep step, byte[] body) {
        return Futures.await(send(step, body));
    }

    /** Sends a step without blocking, and returns its reply. */
    public CompletableFuture<byte[]> send(TransferStep step, byte[] body) {
        return requests.transfer(key, step, body, BulkEntryWriter.LONG_TIMEOUT);
    }
}
