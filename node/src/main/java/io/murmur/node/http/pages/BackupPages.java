package io.murmur.node.http.pages;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.engine.EngineShard;
import io.murmur.node.backup.Snapshots;
import io.murmur.node.http.HttpAnswer;
import io.murmur.node.http.HttpRefusal;
import io.murmur.node.http.PageRequest;
import io.murmur.node.http.Pages;
import io.murmur.node.http.Response;
import io.murmur.node.http.Routes;
import io.murmur.storage.sstable.SavedFile;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** Pages from which a backup fetches this node's tables. Who reads them has all data, so each needs what a change needs. */
final class BackupPages implements Pages {

    /** Changes of several keys wait so long for a backup that has died in its pause. */
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(5);

    private final List<EngineShard> shards;
    private final Snapshots snapshots;
    private final Executor pageThread;

    BackupPages(NodeView node) {
        this.snapshots = new Snapshots(node.store(), node.configuration().data(), node.clock()::monotonicNanos);
        this.shards = node.shards();
        this.pageThread = node.pageThread();
        node.httpLoop()
                .scheduleWithFixedDelay(() -> pageThread.execute(snapshots::endIfForgotten), 1, 1, TimeUnit.MINUTES);
    }

    @Override
    public void addTo(Routes routes) {
        routes.post("/snapshots", this::make);
        routes.post("/snapshots/{id}/pause", (request, answer) -> ofSnapshot(request, answer, this::pause));
        routes.post("/snapshots/{id}/renew", (request, answer) -> ofSnapshot(request, answer, this::renew));
        routes.post("/snapshots/{id}/resume", (request, answer) -> ofSnapshot(request, answer, this::resume));
        routes.post("/snapshots/{id}/end", this::end);
        routes.post("/snapshots/{id}/files/{file}", this::read, "from");
    }

    /** Work for a page, which may block. */
    private interface Work {
        CompletableFuture<Response> begin() throws IOException;
    }

    /** Work for a page of one snapshot, which may block. */
    private interface SnapshotWork {
        CompletableFuture<Response> begin(String id) throws IOException;
    }

    private void onPageThread(HttpAnswer answer, Work work) {
        answer.when(CompletableFuture.supplyAsync(
                        () -> {
                            try {
                                return work.begin();
                            } catch (IOException e) {
                                return CompletableFuture.completedFuture(
                                        Response.error(HttpResponseStatus.CONFLICT, String.valueOf(e.getMessage())));
                            }
                        },
                        pageThread)
                .thenCompose(made -> made));
    }

    /** Only the backup that has the snapshot may pause, so that no other one ends its pause. */
    private void ofSnapshot(PageRequest request, HttpAnswer answer, SnapshotWork work) {
        String id = request.variable("id");
        onPageThread(
                answer,
                () -> snapshots.has(id)
                        ? work.begin(id)
                        : CompletableFuture.completedFuture(Response.error(
                                HttpResponseStatus.NOT_FOUND,
                                "there is no snapshot '" + id + "'; it is over, or another one was made")));
    }

    private void make(PageRequest request, HttpAnswer answer) {
        onPageThread(answer, () -> snapshots.make().thenApply(BackupPages::made));
    }

    private CompletableFuture<Response> pause(String id) {
        return CompletableFuture.allOf(shards.stream().map(BackupPages::pause).toArray(CompletableFuture<?>[]::new))
                .thenApply(ignored ->
                        Response.json(JsonNodeFactory.instance.objectNode().put("paused", id)));
    }

    private static CompletableFuture<Void> pause(EngineShard shard) {
        CompletableFuture<Void> paused = new CompletableFuture<>();
        shard.loop().execute(() -> shard.quorum().decisionPause().begin(LONGEST_PAUSE, () -> paused.complete(null)));
        return paused;
    }

    private CompletableFuture<Response> renew(String id) throws IOException {
        return snapshots.renew(id).thenApply(BackupPages::made);
    }

    private CompletableFuture<Response> resume(String id) {
        return EngineShard.askEach(
                        shards, shard -> shard.quorum().decisionPause().end())
                .thenApply(unbroken -> unbroken.contains(false)
                        ? Response.error(
                                HttpResponseStatus.CONFLICT,
                                "snapshot '" + id
                                        + "' may have a part of a change of several keys: the nodes took more than "
                                        + LONGEST_PAUSE.toSeconds()
                                        + " s for their snapshots, or a repair came between; make the backup again")
                        : Response.json(JsonNodeFactory.instance.objectNode().put("resumed", id)));
    }

    private static Response made(Snapshots.Made made) {
        ObjectNode page = JsonNodeFactory.instance.objectNode().put("id", made.id());
        ArrayNode files = page.putArray("files");
        for (SavedFile file : made.files()) {
            files.addObject()
                    .put("name", file.name())
                    .put("bytes", file.bytes())
                    .put("crc32c", Integer.toUnsignedLong(file.checksum()));
        }
        return Response.json(page);
    }

    private void end(PageRequest request, HttpAnswer answer) {
        String id = request.variable("id");
        answer.when(CompletableFuture.supplyAsync(
                () -> {
                    snapshots.end(id);
                    return Response.json(JsonNodeFactory.instance.objectNode().put("ended", id));
                },
                pageThread));
    }

    private void read(PageRequest request, HttpAnswer answer) throws HttpRefusal {
        String id = request.variable("id");
        String file = request.variable("file");
        long from = request.parameter("from", 0, 0, Long.MAX_VALUE);
        answer.when(CompletableFuture.supplyAsync(
                () -> {
                    try {
                        byte[] part = snapshots.read(id, file, from);
                        return part == null
                                ? Response.error(
                                        HttpResponseStatus.NOT_FOUND,
                                        "there is no file '" + file + "' of a snapshot '" + id
                                                + "'; it is over, or another one was made")
                                : Response.bytes("application/octet-stream", part);
                    } catch (IOException e) {
                        return Response.error(HttpResponseStatus.INTERNAL_SERVER_ERROR, file + ": " + e.getMessage());
                    }
                },
                pageThread));
    }
}
