/** The client messages and their wire format. Not an API for applications. */
module io.murmur.protocol {
    requires transitive io.murmur.model;
    requires static org.jspecify;

    exports io.murmur.protocol;
    exports io.murmur.protocol.feed;
    exports io.murmur.protocol.lock;
    exports io.murmur.protocol.pubsub;
    exports io.murmur.protocol.schema;
    exports io.murmur.protocol.wire;
}
