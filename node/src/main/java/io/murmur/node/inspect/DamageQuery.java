package io.murmur.node.inspect;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Reports the data losses that nodes have not rebuilt yet.
 *
 * @param damage supplies one message for each loss of this node
 */
public record DamageQuery(Supplier<List<String>> damage) implements ClusterQuery<DamageQuery.Answer> {
    /** The losses of one node. */
    public record Answer(List<String> losses) {}

    @Override
    public String name() {
        return "damage";
    }

    @Override
    public CompletableFuture<Answer> answerLocally() {
        return CompletableFuture.completedFuture(new Answer(damage.get()));
    }

    @Override
    public ObjectNode merge(Map<String, Answer> answersByNode, KeyNames keys) {
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        ArrayNode losses = json.putArray("losses");
        answersByNode.forEach((node, answer) -> answer.losses()
                .forEach(loss -> losses.addObject().put("node", node).put("reason", loss)));
        return json;
    }
}
