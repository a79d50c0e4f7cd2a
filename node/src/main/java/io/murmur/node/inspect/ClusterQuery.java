package io.murmur.node.inspect;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.reflect.TypeToken;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * A question about the whole cluster that each node answers for its own part. {@link ClusterInspector} calls {@link
 * #answerLocally} and {@link #merge} on its one thread, which is not an event loop.
 *
 * @param <R> one node's answer: a record that Jackson can read and write, of at most 8 MiB as JSON. Nodes of different
 *     releases exchange it, so only add properties.
 */
public interface ClusterQuery<R> {

    /** Returns the name that identifies the query between nodes, such as {@code hot-keys}. */
    String name();

    /** Returns the HTTP path of the merged answers. */
    default String path() {
        return "/inspect/" + name();
    }

    /** Returns the class of one node's answer, which an implementation declares as its type argument. */
    @SuppressWarnings("unchecked") // The type argument is a class without parameters.
    default Class<R> answerType() {
        return (Class<R>) new TypeToken<R>(getClass()) {}.getRawType();
    }

    /**
     * Computes this node's answer. Must not block. A node whose answer fails, or takes longer than {@link
     * ClusterInspector#TIMEOUT}, is reported as missing.
     */
    CompletableFuture<R> answerLocally();

    /**
     * Builds the HTTP response for one client. The caller adds {@code at}, {@code nodes} and {@code missing}.
     *
     * @param answersByNode the answers by node name, sorted; may be empty. Other clients share them, so do not modify
     *     them.
     * @param keys writes the key names that the client may see
     */
    ObjectNode merge(Map<String, R> answersByNode, KeyNames keys);
}
