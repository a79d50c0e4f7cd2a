package io.murmur.cli.shell;

import static io.murmur.model.Checks.checkArgument;

/** Address where a node listens for Redis clients. */
record Address(String host, int port) {

    /**
     * Parses {@code host:port}. The host may be in square brackets.
     *
     * @throws IllegalArgumentException if the text is not a valid address
     */
    static Address parse(String text) {
        int colon = text.lastIndexOf(':');
        String host = colon < 0 ? "" : text.substring(0, colon);
        if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
        }
        int port;
        try {
            port = Integer.parseInt(text.substring(colon + 1));
        } catch (NumberFormatException e) {
            port = 0;
        }
        checkArgument(!host.isEmpty() && port >= 1 && port <= 65_535, "'%s' is not HOST:PORT", text);
        return new Address(host, port);
    }

    @Override
    public String toString() {
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }
}
