package io.murmur.node.http.endpoints;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.engine.EngineShard;
import io.murmur.handoff.HintedNode;
import io.murmur.node.http.api.ApiJson;
import io.murmur.node.inspect.ClusterQuery;
import io.murmur.node.inspect.KeyNames;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Serves {@code /inspect/hints}: which nodes store hints for which others. */
public final class HintsQuery implements ClusterQuery<HintsQuery.Answer> {

    static final String NAME = "hints";

    /** The number of one node's hints, by the id of their target. */
    public record Answer(Map<String, Long> hints) {}

    private final List<EngineShard> shards;

    public HintsQuery(List<EngineShard> shards) {
        this.shards = shards;
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public CompletableFuture<Answer> answerLocally() {
        return EngineShard.queryAll(shards, RepairJson.HintsOfShard::of)
                .thenApply(all -> new Answer(all.stream()
                        .flatMap(Optional::stream)
                        .flatMap(shard -> shard.targets().stream())
                        .filter(target -> target.hints() > 0)
                        .collect(Collectors.toMap(target -> target.node().toString(), HintedNode::hints, Long::sum))));
    }

    @Override
    public ObjectNode merge(Map<String, Answer> answersByNode, KeyNames keys) {
        ObjectNode json = ApiJson.object();
        ObjectNode targets = json.putObject("targets");
        answersByNode.forEach((node, answer) -> answer.hints()
                .forEach((target, hints) -> targets.withObjectProperty(target).put(node, hints)));
        return json;
    }
}
