package io.murmur.node.http.endpoints;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.datatypes.collection.StringValue;
import io.murmur.engine.ReplicaInspector;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.DataType;
import io.murmur.model.Digest;
import io.murmur.model.ExpiredStub;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.node.http.api.ApiJson;
import io.murmur.node.inspect.KeyNames;
import io.murmur.protocol.wire.ExpiringValue;
import io.murmur.protocol.wire.TagEnvelope;
import io.murmur.spi.PurgeBoundaries;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Renders the details of a key from the copies on its replicas.
 *
 * @param nowMillis the cluster time, which decides whether the key has expired
 * @param purgeBoundaryMillis the local purge boundary of the key's slot
 */
record KeyJson(Key key, CacheSettings cache, ReplicaInspector.Result seen, long nowMillis, long purgeBoundaryMillis) {

    /** Returns the newest value, or null if the key is absent. */
    Cell.@Nullable Live value() {
        return Cell.visible(content(seen.newest()), nowMillis);
    }

    private static @Nullable Cell content(@Nullable Cell cell) {
        return cell == null ? null : TagEnvelope.unwrap(cell);
    }

    /**
     * Builds the response.
     *
     * @param elements the number of elements if the {@link #value} is a collection
     */
    ObjectNode render(Optional<Integer> elements) {
        Ring ring = seen.ring();
        ObjectNode json = KeyNames.ALL.write(ApiJson.object(), key);
        describeValue(json);
        elements.ifPresent(count -> json.put("elements", count));
        json.put("slot", key.slot());
        json.put("partition", seen.partition());
        json.put("epoch", ring.epoch());
        ArrayNode fallbacks = json.putArray("fallbackNodes");
        ring.fallbackNodes(seen.partition(), ring.replication(cache))
                .forEach(node -> fallbacks.add(Ring.nameOf(ring, node)));
        ArrayNode copies = JsonNodeFactory.instance.arrayNode();
        boolean allAgree = true;
        for (ReplicaInspector.Copy copy : seen.copies()) {
            allAgree &= describeCopy(copies.addObject(), copy).path("agrees").asBoolean();
        }
        return json.put("allAgree", allAgree).set("copies", copies);
    }

    private void describeValue(ObjectNode json) {
        Cell.Live value = value();
        if (value == null) {
            boolean hasAnswer = seen.copies().stream()
                    .anyMatch(copy -> copy.response() instanceof ReplicaInspector.Response.Stored);
            json.put("type", hasAnswer ? "none" : "unknown");
            return;
        }
        json.put("type", type(value.value()));
        json.put("bytes", bytes(value.value()));
        long expiresAtMillis = ExpiringValue.keyExpiresAtMillis(value);
        if (expiresAtMillis == Cell.NEVER) {
            json.putNull("expiresAt");
        } else {
            json.put("expiresAt", RepairJson.formatTime(expiresAtMillis)).put("ttlMillis", expiresAtMillis - nowMillis);
        }
    }

    private String type(TypedValue value) {
        if (key.cache().equals(Caches.LOCKS)) {
            return "permits";
        }
        return value.isPlaceholder()
                ? RepairJson.label(value.kind())
                : DataType.of(value).redisName();
    }

    private static long bytes(TypedValue value) {
        return value.isPagedString() ? StringValue.lengthOf(value) : value.totalBytes();
    }

    private ObjectNode describeCopy(ObjectNode line, ReplicaInspector.Copy copy) {
        line.put("name", Ring.nameOf(seen.ring(), copy.owner()));
        line.put("id", copy.owner().toString());
        line.put("role", copy.isNext() ? "next owner" : "owner");
        return switch (copy.response()) {
            case ReplicaInspector.Response.Failed failed ->
                line.put("responded", false).put("error", failed.reason());
            case ReplicaInspector.Response.Stored stored -> {
                describeCell(line.put("responded", true), stored.cell());
                yield line.put("agrees", agrees(stored.cell()));
            }
        };
    }

    /** A missing copy agrees with a deleted or expired cell that may have been purged. */
    private boolean agrees(@Nullable Cell cell) {
        Cell newest = seen.newest();
        if (newest == null) {
            return true;
        }
        return cell == null
                ? PurgeBoundaries.isPurgeable(newest, purgeBoundaryMillis)
                : Digest.of(cell).equals(Digest.of(newest));
    }

    private void describeCell(ObjectNode line, @Nullable Cell cell) {
        switch (cell) {
            case null -> {
                line.put("kind", "none");
                return;
            }
            case Cell.Tombstone ignored -> line.put("kind", "tombstone");
            case Cell.Live evicted when Cell.isEvictionTombstone(evicted) -> line.put("kind", "evicted");
            case Cell.Live live -> {
                line.put("kind", "value");
                line.put(
                        "bytes",
                        content(live) instanceof Cell.Live stored && !ExpiredStub.isStub(stored)
                                ? bytes(stored.value())
                                : 0);
                if (live.expiresAtMillis() == Cell.NEVER) {
                    line.putNull("expiresAt");
                } else {
                    line.put("expiresAt", RepairJson.formatTime(live.originalExpiry()));
                    line.put("expired", live.expiresAtMillis() <= nowMillis);
                }
            }
        }
        line.put("version", cell.version().toString());
        line.put("writtenAt", RepairJson.formatTime(cell.version().wallMillis()));
        // A client or an earlier member may have chosen the version.
        Member coordinator = seen.ring().member(cell.version().node());
        if (coordinator != null) {
            line.put("coordinator", coordinator.name());
        }
        line.put("digest", String.format(Locale.ROOT, "%08x", Digest.of(cell).checksum()));
    }
}
