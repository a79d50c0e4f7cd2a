package io.murmur.node.transfer;

import com.google.common.primitives.Bytes;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageName;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.ReservedKey;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

/**
 * One step of copying a paged collection. Any node serves any step, and each may be retried. Needs the admin
 * permission on the cache.
 *
 * <p>A request travels as a {@code getAndPut} on a {@link ReservedKey} that is never stored. It thus gets the Java
 * client's routing, retries and security without being part of its API. The returned value is the reply.
 *
 * @param key the key of the collection
 */
public record TransferRequest(TransferStep step, Key key, byte[] body) {

    /** Maximum number of names in one {@link TransferStep#READ}. */
    public static final int MAX_READ_PAGES = 256;

    private static final String KEY_PREFIX = "transfer ";

    /** The steps, each with its body and reply. */
    public enum TransferStep {
        /** Starts an upload. Replies with a new collection id. */
        BEGIN,
        /** Stores a list of pages of an upload. */
        WRITE,
        /** Ends an upload. The body has the expiry time in epoch milliseconds, and the root's kind and bytes. */
        COMMIT,
        /** Delays the deletion of pages. The body is the collection id. */
        RETAIN,
        /** Replies to page names with a list of those pages that exist and fit into the reply. */
        READ,
        /** Replies to one page name with its content, whatever the size, or with no bytes if it is missing. */
        READ_ONE
    }

    /** The key and value of the operation that carries a request. */
    public record Encoded(Key key, byte[] value) {}

    /** Returns whether an operation on this key carries a request. */
    public static boolean isKey(Key key) {
        return ReservedKey.isReserved(key) && ReservedKey.name(key).startsWith(KEY_PREFIX);
    }

    /** Encodes the request. One page can be as large as a value, so the bytes that do not fit go into the key. */
    public Encoded encode() {
        WireWriter out = new WireWriter();
        out.writeText(step.name(), Byte.MAX_VALUE);
        out.writeBytes(key.bytes(), Limits.KEY_CEILING_BYTES);
        out.writeBytes(body, body.length);
        byte[] all = out.toByteArray();
        int excess = Math.max(0, all.length - Limits.VALUE_CEILING_BYTES);
        return new Encoded(
                ReservedKey.of(
                        key.cache(), key.slot(), KEY_PREFIX + HexFormat.of().formatHex(all, 0, excess)),
                Arrays.copyOfRange(all, excess, all.length));
    }

    static TransferRequest decode(Encoded encoded) {
        byte[] excess = HexFormat.of().parseHex(ReservedKey.name(encoded.key).substring(KEY_PREFIX.length()));
        WireReader in = new WireReader(Bytes.concat(excess, encoded.value));
        return new TransferRequest(
                TransferStep.valueOf(in.readText(Byte.MAX_VALUE)),
                new Key(encoded.key.cache(), in.readBytes(Limits.KEY_CEILING_BYTES)),
                in.readBytes(in.remaining()));
    }

    public static byte[] encodePages(List<Page> pages) {
        WireWriter out = new WireWriter();
        for (Page page : pages) {
            out.writeBytes(page.name().bytes(), PageName.BYTES);
            out.writeBytes(page.content(), Limits.VALUE_CEILING_BYTES);
        }
        return out.toByteArray();
    }

    public static List<Page> decodePages(byte[] encoded) {
        WireReader in = new WireReader(encoded);
        List<Page> pages = new ArrayList<>();
        while (in.remaining() > 0) {
            pages.add(new Page(
                    PageName.read(ByteBuffer.wrap(in.readBytes(PageName.BYTES))),
                    in.readBytes(Limits.VALUE_CEILING_BYTES)));
        }
        return pages;
    }
}
