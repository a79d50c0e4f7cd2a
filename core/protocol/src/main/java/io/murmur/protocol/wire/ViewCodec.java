package io.murmur.protocol.wire;

import io.murmur.protocol.ClientReply;

/** Encodes and decodes the results of operations on collections, which replicas store to answer retries. */
public final class ViewCodec {

    private ViewCodec() {}

    public static byte[] encodeResult(ClientReply.Result result) {
        WireWriter out = new WireWriter();
        ClientFormat.writeClientReplyResult(out, result);
        return out.toByteArray();
    }

    public static ClientReply.Result decodeResult(byte[] encoded) {
        return ClientFormat.readClientReplyResult(new WireReader(encoded));
    }
}
