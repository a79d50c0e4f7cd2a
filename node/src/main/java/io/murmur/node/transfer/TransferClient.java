package io.murmur.node.transfer;

import com.google.common.primitives.Bytes;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageName;
import io.murmur.model.Key;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.node.transfer.TransferRequest.Step;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Sends the {@link TransferRequest}s for the collection at one key. Public methods block, and throw
 * {@link io.murmur.client.MurmurException} if a request fails. Thread-safe.
 */
public final class TransferClient {

    /** The reason why a cluster with an older version cannot receive a paged collection. */
    public static final String NOT_FINALIZED =
            ClusterVersion.notFinalized("a stream or a large collection", ClusterVersion.V3);

    /** Maximum number of names in one {@link #read}. */
    public static final int MAX_READ_PAGES = 256;

    private static final RequestOptions LONG_TIMEOUT = RequestOptions.defaults().timeout(Duration.ofSeconds(30));

    private final Cache<Key, byte[]> cache;
    private final Key key;

    public TransferClient(MurmurClient client, Key key) {
        this.cache = client.cache(key.cache(), Codec.of(Key::bytes, bytes -> new Key(key.cache(), bytes)), Codec.raw());
        this.key = key;
    }

    /** Reads up to 8 MiB of the given pages, in any order. Returns none only if the first page is missing. */
    public List<Page> read(List<PageName> names) {
        byte[] encoded = Bytes.concat(names.stream().map(PageName::bytes).toArray(byte[][]::new));
        List<Page> pages = TransferRequest.decodePages(call(Step.READ, encoded));
        if (!pages.isEmpty()) {
            return pages;
        }
        byte[] content = call(Step.READ_ONE, names.getFirst().bytes());
        return content.length == 0 ? List.of() : List.of(new Page(names.getFirst(), content));
    }

    /** Prevents the deletion of a collection's pages for a minute. */
    public void retain(CollectionId id) {
        call(Step.RETAIN, id.bytes());
    }

    private byte[] call(Step step, byte[] body) {
        TransferRequest.Encoded request = new TransferRequest(step, key, body).encode();
        return cache.getAndPut(request.key(), request.value(), LONG_TIMEOUT).orElseThrow();
    }

    CompletableFuture<byte[]> send(Step step, byte[] body) {
        TransferRequest.Encoded request = new TransferRequest(step, key, body).encode();
        return cache.async()
                .getAndPut(request.key(), request.value(), LONG_TIMEOUT)
                .thenApply(Optional::orElseThrow);
    }
}
