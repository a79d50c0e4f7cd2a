/**
 * Answers an operator's questions about the data of the whole cluster, such as which keys are hot.
 *
 * <p>Each question is a {@link io.murmur.node.inspect.ClusterQuery}. {@link io.murmur.node.inspect.ClusterInspector}
 * collects the answers of all nodes, and {@link io.murmur.node.inspect.KeyNames} hides the keys that a user may not
 * read.
 */
@NullMarked
package io.murmur.node.inspect;

import org.jspecify.annotations.NullMarked;
