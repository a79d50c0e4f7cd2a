package io.murmur.datatypes.tree;

import io.murmur.model.Limits;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Encodes the lists of pages that a {@link ClientRequest.Transfer} writes and reads. */
public final class PageLists {

    /** Maximum number of names in one {@link ClientRequest.TransferStep#READ}. */
    public static final int MAX_READ_PAGES = 256;

    private PageLists() {}

    public static byte[] encode(List<Page> pages) {
        WireWriter out = new WireWriter();
        for (Page page : pages) {
            out.writeBytes(page.name().bytes(), PageName.BYTES);
            out.writeBytes(page.content(), Limits.VALUE_CEILING_BYTES);
        }
        return out.toByteArray();
    }

    public static List<Page> decode(byte[] encoded) {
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
