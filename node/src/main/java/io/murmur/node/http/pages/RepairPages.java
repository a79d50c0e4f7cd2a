package io.murmur.node.http.pages;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.engine.EngineShard;
import io.murmur.engine.KeyReplicas;
import io.murmur.model.CacheSettings;
import io.murmur.model.Key;
import io.murmur.model.ring.Ring;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.node.http.HttpAnswer;
import io.murmur.node.http.HttpRefusal;
import io.murmur.node.http.PageRequest;
import io.murmur.node.http.Pages;
import io.murmur.node.http.Response;
import io.murmur.node.http.Routes;
import io.murmur.node.http.pages.RepairJson.HintsOfShard;
import io.murmur.node.http.pages.RepairJson.OnePartition;
import io.murmur.node.http.pages.RepairJson.Only;
import io.murmur.node.http.pages.RepairJson.PartitionHere;
import io.murmur.node.http.pages.RepairJson.SyncOfShard;
import io.murmur.protocol.ClientReply;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Pages of what keeps owners equal: to be looked at, and repairs to be asked for. */
final class RepairPages implements Pages {

    private final NodeView node;
    private final RepairJson json;
    private final DigestsPage digests;
    private final RequestedRepairs repairs;

    RepairPages(NodeView node) {
        this.node = node;
        NodeConfiguration configuration = node.configuration();
        this.json =
                new RepairJson(node.self(), configuration.name(), node.engine().clock());
        this.digests = new DigestsPage(node);
        this.repairs = new RequestedRepairs(node.self(), node.caches(), node.shards());
    }

    @Override
    public void addTo(Routes routes) {
        routes.get(
                "/hints",
                (request, answer) -> answer.when(EngineShard.askEach(node.shards(), HintsOfShard::of)
                        .thenApplyAsync(
                                shards -> Response.json(json.hints(node.ringIfFormed(), shards)), node.pageThread())));
        routes.get(
                "/anti-entropy",
                (request, answer) -> answer.when(EngineShard.askEach(node.shards(), SyncOfShard::of)
                        .thenApplyAsync(shards -> Response.json(json.antiEntropy(shards)), node.pageThread())));
        routes.get(
                "/anti-entropy/digests",
                (request, answer) ->
                        answer.when(digests.page(node.ringOrRefusal()).thenApply(Response::json)));
        routes.get("/partitions", this::partitions, "only");
        routes.get("/partitions/{p}", this::partition);
        routes.get("/keys/{cache}/{key}", this::key, "trace", "level");
        routes.get("/repairs/{id}", this::repair);
        routes.post("/repairs", this::beginRepair);
    }

    private void partitions(PageRequest request, HttpAnswer answer) throws HttpRefusal {
        Ring ring = node.ringOrRefusal();
        Only only = only(request.parameter("only"));
        answer.when(EngineShard.askEach(node.shards(), shard -> partitionsOf(shard, ring))
                .thenApplyAsync(
                        shards -> {
                            Map<Integer, PartitionHere> all = new HashMap<>();
                            shards.forEach(all::putAll);
                            return Response.json(json.partitions(ring, all, only));
                        },
                        node.pageThread()));
    }

    private static @Nullable Only only(@Nullable String said) throws HttpRefusal {
        if (said == null) {
            return null;
        }
        for (Only only : Only.values()) {
            if (only.word().equals(said)) {
                return only;
            }
        }
        throw HttpRefusal.wrong("only is '" + said + "'; there are "
                + Arrays.stream(Only.values()).map(Only::word).collect(Collectors.joining(", ")));
    }

    /** On the shard's loop. */
    private Map<Integer, PartitionHere> partitionsOf(EngineShard shard, Ring ring) {
        Map<Integer, PartitionHere> here = new HashMap<>();
        Set<Integer> owed = PartitionHere.owed(shard);
        for (int partition = shard.index();
                partition < ring.partitions();
                partition += node.shards().size()) {
            here.put(partition, PartitionHere.of(shard, node.store(), ring, partition, owed));
        }
        return here;
    }

    private void partition(PageRequest request, HttpAnswer answer) throws HttpRefusal {
        Ring ring = node.ringOrRefusal();
        int partition = partition(request.variable("p"), ring);
        EngineShard shard = node.shards().get(partition % node.shards().size());
        answer.when(node.engine().look(view -> view).thenCompose(view -> {
            Ring seen = view.ring() == null ? ring : view.ring();
            return shard.ask(here -> OnePartition.of(here, node.store(), seen, partition))
                    .thenApplyAsync(
                            here -> Response.json(
                                    json.partition(seen, view.endpoints(), partition, shard.index(), here)),
                            node.pageThread());
        }));
    }

    private static int partition(String text, Ring ring) throws HttpRefusal {
        long partition = PageRequest.number(text);
        if (partition < 0 || partition >= ring.partitions()) {
            throw HttpRefusal.unknown(RepairRequest.noPartition(text, ring));
        }
        return (int) partition;
    }

    private void key(PageRequest request, HttpAnswer answer) throws HttpRefusal {
        CacheSettings cache = RepairRequest.cache(node.caches(), request.variable("cache"));
        Ring ring = node.ringOrRefusal();
        Key key = key(cache, request);
        TracedRead read = TracedRead.askedFor(request, key);
        EngineShard shard = node.shards().get(node.shardOfSlot(key.slot()));
        answer.when(shard.ask(here -> look(here, key, cache.replicas(), read))
                .thenCompose(looked -> looked)
                .thenApplyAsync(
                        looked -> {
                            ObjectNode page = json.key(key, looked.copies(), looked.purgeBoundaryMillis());
                            if (looked.reply() != null) {
                                TracedRead.write(page, looked.reply(), ring);
                            }
                            return Response.json(page);
                        },
                        node.pageThread()));
    }

    /**
     * What has been seen of a key.
     *
     * @param purgeBoundaryMillis this node's for the key's slot
     * @param reply to the traced read; null when none was asked for
     */
    private record Looked(
            KeyReplicas.Seen copies,
            long purgeBoundaryMillis,
            @Nullable ClientReply reply) {}

    /** On the key's shard; completes there. */
    private CompletableFuture<Looked> look(EngineShard shard, Key key, int replicas, @Nullable TracedRead read) {
        CompletableFuture<KeyReplicas.Seen> copies = new CompletableFuture<>();
        shard.copies().ask(key, replicas, copies::complete);
        return copies.thenCompose(seen -> {
            long purgeBoundaryMillis =
                    node.store().purgeBoundaries(shard.index()).of(key.slot());
            if (read == null) {
                return CompletableFuture.completedFuture(new Looked(seen, purgeBoundaryMillis, null));
            }
            // Behind the look at the copies, since it may mend them.
            long deadlineNanos = node.clock().monotonicNanos()
                    + node.configuration().readTimeout().toNanos();
            return read.make(shard, deadlineNanos).thenApply(reply -> new Looked(seen, purgeBoundaryMillis, reply));
        });
    }

    /** The key that the path names. */
    static Key key(CacheSettings cache, PageRequest request) throws HttpRefusal {
        try {
            return new Key(cache.name(), request.variableBytes("key"));
        } catch (IllegalArgumentException e) {
            throw HttpRefusal.wrong(String.valueOf(e.getMessage()));
        }
    }

    private void repair(PageRequest request, HttpAnswer answer) throws HttpRefusal {
        String id = request.variable("id");
        RequestedRepairs.Repair repair = repairs.repair(PageRequest.number(id));
        if (repair == null) {
            throw HttpRefusal.unknown(
                    "no repair '" + id + "' has been asked for since this node started, or it is long over");
        }
        answer.json(json.repair(repair));
    }

    private void beginRepair(PageRequest request, HttpAnswer answer) throws HttpRefusal {
        Ring ring = node.ringOrRefusal();
        Collection<Integer> partitions;
        try {
            partitions = RepairRequest.read(
                    request.text(), ring, node.self(), node.caches().names());
        } catch (RepairRequest.Wrong e) {
            throw HttpRefusal.wrong(String.valueOf(e.getMessage()));
        }
        RequestedRepairs.Repair repair = repairs.begin(partitions, ring);
        if (repair == null) {
            throw new HttpRefusal(
                    HttpResponseStatus.TOO_MANY_REQUESTS,
                    RequestedRepairs.MAX_UNDER_WAY + " repairs led by this node are under way; wait for one to end");
        }
        answer.with(Response.json(HttpResponseStatus.ACCEPTED, json.repair(repair)));
    }
}
