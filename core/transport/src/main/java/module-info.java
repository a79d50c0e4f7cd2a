/** Framing, TLS and connections, for nodes and clients. Not an API for applications. */
module io.murmur.transport {
    requires transitive io.murmur.protocol;
    requires transitive io.netty.buffer;
    requires transitive io.netty.codec;
    requires transitive io.netty.common;
    requires transitive io.netty.handler;
    requires transitive io.netty.transport;
    requires io.netty.transport.classes.epoll;
    requires org.slf4j;
    requires static org.jspecify;

    exports io.murmur.transport;
}
