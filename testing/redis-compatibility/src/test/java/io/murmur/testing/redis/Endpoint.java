package io.murmur.testing.redis;

/** The address of a server's Redis port. */
record Endpoint(String host, int port) {

    static Endpoint local(int port) {
        return new Endpoint("127.0.0.1", port);
    }

    @Override
    public String toString() {
        return host + ":" + port;
    }
}
