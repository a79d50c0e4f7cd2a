package io.murmur.client;

/**
 * Supplies the credentials for each new connection, so that secrets can rotate while the client runs. Must be
 * thread-safe: connections to different nodes are opened concurrently.
 */
@FunctionalInterface
public interface CredentialsProvider {

    /**
     * Returns the current credentials, never null. Runs on a separate thread and may block, but needs its own timeout:
     * the client interrupts it only when the connection is no longer needed. It is called before every connection
     * attempt, several times a second while a node is down, so it should cache the results of a remote service.
     *
     * @throws Exception if no credentials are available; the client retries with backoff, and includes the message in
     *     its {@link ConnectionException}s
     */
    Credentials credentials() throws Exception;
}
