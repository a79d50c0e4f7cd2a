package io.murmur.redis.command.stream;

import static io.murmur.redis.resp.CommandException.check;
import static io.murmur.redis.resp.CommandException.checkSyntax;

import io.murmur.datatypes.stream.ConsumerGroup;
import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/** Implements XDEL, XDELEX and XACKDEL, which delete entries by ID. */
final class DeleteCommands {

    private static final Reply NOT_FOUND = Reply.number(-1);
    private static final Reply DELETED = Reply.ONE;
    private static final Reply STILL_REFERENCED = Reply.number(2);

    private final StreamAccessor streams;

    DeleteCommands(StreamAccessor streams) {
        this.streams = streams;
    }

    void delete(CommandCall call) {
        List<StreamId> ids =
                StreamArguments.ids(call.request(), 2, call.request().size());
        streams.update(call, 1, stream -> {
            long before = stream.length();
            stream.prefetch(ids, false);
            ids.forEach(stream::delete);
            return Reply.number(before - stream.length());
        });
    }

    void deleteWithPolicy(CommandCall call) {
        Deletion deletion = Deletion.of(call.request(), 2);
        streams.update(call, 1, stream -> {
            if (!stream.exists()) {
                return deletion.noneFound();
            }
            List<StreamId> ids = deletion.ids();
            Set<StreamId> kept = deletion.applyPolicy(stream, ids);
            List<Reply> results = new ArrayList<>();
            for (StreamId id : ids) {
                results.add(kept.contains(id) ? STILL_REFERENCED : stream.delete(id) ? DELETED : NOT_FOUND);
            }
            return new Reply.Array(results);
        });
    }

    void acknowledgeAndDelete(CommandCall call) {
        Deletion deletion = Deletion.of(call.request(), 3);
        streams.update(call, 1, stream -> {
            ConsumerGroup group = stream.group(call.request().argument(2));
            if (group == null) {
                return deletion.noneFound();
            }
            List<StreamId> ids = deletion.ids();
            group.prefetch(ids, null);
            List<StreamId> acknowledged =
                    ids.stream().filter(group::acknowledge).toList();
            Set<StreamId> kept = deletion.applyPolicy(stream, acknowledged);
            Set<StreamId> unreported = new HashSet<>(acknowledged);
            List<Reply> results = new ArrayList<>();
            for (StreamId id : ids) {
                if (!unreported.remove(id)) {
                    results.add(NOT_FOUND);
                } else if (kept.contains(id)) {
                    results.add(STILL_REFERENCED);
                } else {
                    stream.delete(id);
                    results.add(DELETED);
                }
            }
            return new Reply.Array(results);
        });
    }

    /** The arguments {@code [KEEPREF | DELREF | ACKED] IDS count id...}, in any order. */
    private record Deletion(CommandRequest request, ReferencePolicy policy, int firstIdIndex, int count) {

        static Deletion of(CommandRequest request, int firstIndex) {
            ReferencePolicy policy = null;
            int firstIdIndex = 0;
            int count = 0;
            for (int index = firstIndex; index < request.size(); index++) {
                if (request.is(index, "IDS") && index + 1 < request.size()) {
                    long number = request.integerAtLeast(index + 1, 1, "ERR Number of IDs must be a positive integer");
                    firstIdIndex = index + 2;
                    check(
                            number <= request.size() - firstIdIndex,
                            "ERR The `numids` parameter must match the number of arguments");
                    count = (int) number;
                    index += count + 1;
                } else {
                    checkSyntax(policy == null);
                    policy = ReferencePolicy.at(request, index);
                    checkSyntax(policy != null);
                }
            }
            return new Deletion(
                    request, Objects.requireNonNullElse(policy, ReferencePolicy.KEEPREF), firstIdIndex, count);
        }

        /** Parses the IDs. As in Redis, they are not validated if the stream or the group is absent. */
        List<StreamId> ids() {
            return StreamArguments.ids(request, firstIdIndex, firstIdIndex + count);
        }

        Reply noneFound() {
            return new Reply.Array(Collections.nCopies(count, NOT_FOUND));
        }

        /** Prepares the deletion of entries, and returns those that must be kept. */
        Set<StreamId> applyPolicy(EntryStream stream, List<StreamId> ids) {
            stream.prefetch(ids, false);
            if (policy == ReferencePolicy.DELREF) {
                stream.removeReferences(ids);
            }
            return policy == ReferencePolicy.ACKED ? stream.referenced(ids) : Set.of();
        }
    }
}
