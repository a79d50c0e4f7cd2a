package io.murmur.node.http.endpoints;

import static io.murmur.node.http.HttpStatusException.checkRequest;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.engine.EngineShard;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.ring.Ring;
import io.murmur.node.http.EndpointRequest;
import io.murmur.node.http.HttpStatusException;
import io.murmur.node.inspect.KeyNames;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.Requester;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A diagnostic read, requested with {@code ?trace=1} on {@code /keys}. The local node coordinates it like a client's
 * read, including read repair. The value is not returned.
 */
record TracedRead(Key key, Consistency level) {

    /**
     * Parses the {@code trace} and {@code level} parameters; the default level is QUORUM. Returns null if no trace is
     * requested.
     */
    static @Nullable TracedRead fromRequest(EndpointRequest request, Key key, ReplicaPlan plan)
            throws HttpStatusException {
        String trace = request.parameters().getOrDefault("trace", "0");
        if (trace.equals("0")) {
            return null;
        }
        checkRequest(trace.equals("1"), "trace is '" + trace + "': 1 is for a trace, 0 for none");
        Consistency level;
        try {
            level = Consistency.parse(request.parameters().getOrDefault("level", "QUORUM"));
        } catch (IllegalArgumentException e) {
            throw HttpStatusException.badRequest(String.valueOf(e.getMessage()));
        }
        checkRequest(!level.equals(Consistency.ANY), "level ANY is for writes; trace a read at ONE or above");
        if (plan.rejection(level) instanceof Failure.BadRequest invalid) {
            throw HttpStatusException.badRequest(invalid.detail());
        }
        return new TracedRead(key, level);
    }

    /** Executes the read. Runs and completes on the key's shard. */
    CompletableFuture<ClientReply> execute(EngineShard shard, long deadlineNanos) {
        CompletableFuture<ClientReply> reply = new CompletableFuture<>();
        shard.coordinate(
                new ClientRequest.Get(0, 0, deadlineNanos, key, level, true),
                System.nanoTime(),
                Requester.UNKNOWN,
                reply::complete);
        return reply;
    }

    /** Adds the read's trace or failure to the response. */
    static void write(ObjectNode page, ClientReply reply, @Nullable Ring ring) {
        if (reply instanceof ClientReply.One one && one.trace() != null) {
            TraceJson.write(page.putObject("trace"), one.trace(), ring, KeyNames.ALL);
        } else if (reply instanceof ClientReply.One one && one.result() instanceof ClientReply.Failed failed) {
            page.putObject("trace")
                    .put("outcome", failed.failure().name())
                    .put("error", failed.failure().message());
        }
    }
}
