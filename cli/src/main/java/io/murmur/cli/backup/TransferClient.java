package io.murmur.cli.backup;

import com.google.common.primitives.Bytes;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageName;
import io.murmur.model.Key;
import io.murmur.node.transfer.TransferRequest;
import io.murmur.node.transfer.TransferRequest.TransferStep;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Sends the {@link TransferRequest}s for the collection at one key. Public methods block, and throw
 * {@link io.murmur.client.MurmurException} if a request fails. Thread-safe.
 */
public final class TransferClient {

    private static final RequestOptions LONG_TIMEOUT = RequestOptions.defaults().timeout(Duration.ofSeconds(30));

    private final Cache<Key, byte[]> cache;
    private final Key key;

    public TransferClient(MurmurClient client, Key key) {
        this.cache = client.cache(key.cache(), Codec.of(Key::bytes, bytes -> new Key(key.cache(), bytes)), Codec.bytes());
        this.key = key;
    }

    /** Reads up to 8 MiB of the given pages, in any order. Returns none only if the first page is missing. */
    public List<Page> read(List<PageName> names) {
        byte[] encoded = Bytes.concat(names.stream().map(PageName::bytes).toArray(byte[][]::new));
        List<Page> pages = TransferRequest.decodePages(call(TransferStep.READ, encoded));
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
        TransferRequest.Encoded request = new TransferRequest(step, key, body).encode();
        return cache.getAndPut(request.key(), request.value(), LONG_TIMEOUT).orElseThrow();
    }

    CompletableFuture<byte[]> send(TransferStep step, byte[] body) {
        TransferRequest.Encoded request = new TransferRequest(step, key, body).encode();
        return cache.async()
                .getAndPut(request.key(), request.value(), LONG_TIMEOUT)
                .thenApply(Optional::orElseThrow);
    }
}
