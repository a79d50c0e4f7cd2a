package io.murmur.simulation;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.peer.Ballot;
import io.murmur.peer.FullCaches;
import io.murmur.peer.LeaseMessage;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.ProgressMessage;
import io.murmur.peer.ReplyBatch;
import io.murmur.peer.RequestBatch;
import io.murmur.peer.RingMessage;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.peer.VersionMessage;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Formats messages, versions, operations and node IDs compactly for transcripts and violation reports. */
final class TranscriptFormatter {

    private final Map<NodeId, String> names = new HashMap<>();

    void name(NodeId id, String name) {
        names.put(id, name);
    }

    String of(NodeId id) {
        return names.getOrDefault(id, id.abbreviated());
    }

    /** Formats a version as its milliseconds since the simulation started, its logical counter and its node. */
    String of(@Nullable Version version) {
        if (version == null) {
            return "nothing";
        }
        long sinceGenesis = version.wallMillis() - SimulatedClock.GENESIS_MILLIS;
        return "v" + sinceGenesis + "." + (version.timestamp() & 0xFFFF) + "@" + of(version.node());
    }

    String of(Message message) {
        return switch (message) {
            case ClientRequest request -> of(request);
            case ClientReply reply -> of(reply);
            case PeerRequest request -> of(request);
            case PeerReply reply -> of(reply);
            case RequestBatch batch -> batch.requests().stream().map(this::of).collect(Collectors.joining("; "));
            case ReplyBatch batch -> batch.replies().stream().map(this::of).collect(Collectors.joining("; "));
            case SyncRequest request -> of(request);
            case SyncReply reply -> of(reply);
            case RingMessage ring -> of(ring);
            case ProgressMessage progress -> progress.body().toString();
            case FullCaches full -> full.toString();
            case VersionMessage version -> version.toString();
            case LeaseMessage lease -> lease.body().toString();
            default -> message.toString();
        };
    }

    private String of(ClientRequest request) {
        return switch (request) {
            case ClientRequest.Get get -> "Get " + text(get.key()) + at(get.level());
            case ClientRequest.Put put ->
                "Put " + text(put.key()) + " = " + text(put.value()) + timeToLive(put.timeToLiveMillis())
                        + at(put.level(), put.sloppy());
            case ClientRequest.Delete delete -> "Delete " + text(delete.key()) + at(delete.level(), delete.sloppy());
            case ClientRequest.GetAll all ->
                "GetAll " + all.keys().stream().map(TranscriptFormatter::text).collect(Collectors.joining(", "))
                        + at(all.level());
            case ClientRequest.PutAll all ->
                "PutAll "
                        + all.entries().stream()
                                .map(entry -> text(entry.key()) + " = " + text(entry.value()))
                                .collect(Collectors.joining(", "))
                        + timeToLive(all.timeToLiveMillis())
                        + at(all.level(), all.sloppy());
            case ClientRequest.DeleteAll all ->
                "DeleteAll "
                        + all.keys().stream().map(TranscriptFormatter::text).collect(Collectors.joining(", "))
                        + at(all.level(), all.sloppy());
            case ClientRequest.AtomicUpdate change -> "Change " + text(change.key()) + " " + of(change.operation());
            case ClientRequest.AcquireTag acquire -> "AcquireTag " + acquire.tag();
            case ClientRequest.Clear clear -> "Clear " + clear.cache();
            case ClientRequest.ManageCache ignored -> "ManageCache";
            case ClientRequest.BulkPut ignored -> "BulkPut";
            case ClientRequest.Transfer ignored -> "Transfer";
            case ClientRequest.GetKeys keys -> "GetKeys " + keys.cache() + " from slot " + keys.slot();
            case ClientRequest.GetInvalidations poll ->
                "GetInvalidations " + poll.cache() + " since " + poll.position();
            case ClientRequest.PubSub ignored -> "PubSub";
            case ClientRequest.GetChanges changes -> "GetChanges " + changes.cache() + " since " + changes.number();
            case ClientRequest.View view -> view.operation().type() + " " + text(view.key());
            case ClientRequest.Commit commit -> "Commit of " + commit.steps().size() + " steps, " + commit.commitId();
            case ClientRequest.Script _, ClientRequest.CountKeys _ -> request.name() + " " + request.cache();
            case ClientRequest.Preview preview -> "Preview " + text(preview.key());
            case ClientRequest.GetRing ignored -> "GetRing";
        };
    }

    private static String of(AtomicOperation operation) {
        return switch (operation) {
            case AtomicOperation.PermitOperation it -> it.toString();
            case AtomicOperation.PutIfAbsent it ->
                "PutIfAbsent " + text(it.value()) + timeToLive(it.timeToLiveMillis());
            case AtomicOperation.Replace it -> "Replace " + text(it.value()) + timeToLive(it.timeToLiveMillis());
            case AtomicOperation.CompareAndSet it ->
                "CompareAndSet " + text(it.expected()) + " to " + text(it.value()) + timeToLive(it.timeToLiveMillis());
            case AtomicOperation.CompareAndRemove it -> "CompareAndRemove " + text(it.expected());
            case AtomicOperation.GetAndPut it -> "GetAndPut " + text(it.value()) + timeToLive(it.timeToLiveMillis());
            case AtomicOperation.Expire it -> "Expire" + timeToLive(it.timeToLiveMillis());
            case AtomicOperation.GetAndTouch it -> "GetAndTouch" + timeToLive(it.timeToLiveMillis());
            case AtomicOperation.GetAndRemove ignored -> "GetAndRemove";
            case AtomicOperation.IncrementWithin it -> it.toString();
            case AtomicOperation.Increment it -> "Increment " + it.delta() + timeToLive(it.timeToLiveMillis());
        };
    }

    private String of(ClientReply reply) {
        return switch (reply) {
            case ClientReply.One one -> of(one.result());
            case ClientReply.Many many -> of(many.results());
            case ClientReply.RingReply ringReply -> ringReply.ring().toString();
            case ClientReply.CachesReply listed -> listed.caches().size() + " caches";
        };
    }

    private String of(List<ClientReply.Result> results) {
        return results.stream().map(this::of).collect(Collectors.joining("; "));
    }

    private String of(ClientReply.Result result) {
        return switch (result) {
            case ClientReply.Value value -> "Value " + of(value.cell(), value.seen());
            case ClientReply.Written written ->
                "Written " + of(written.version()) + " at " + written.acknowledged() + " of " + written.required()
                        + (written.hintedAcks() == 0 ? "" : ", " + written.hintedAcks() + " by fallback nodes");
            case ClientReply.Changed changed ->
                (changed.applied() ? "Changed" : "Unchanged")
                        + (changed.value() == null ? "" : " " + text(changed.value()))
                        + (changed.version() == null ? "" : " " + of(changed.version()));
            case ClientReply.Keys keys -> "Keys " + keys.live().size();
            case ClientReply.Elements it -> "Elements " + it.number() + " " + it.effect();
            case ClientReply.Committed committed -> committed.toString();
            case ClientReply.Conflict conflict -> conflict.toString();
            case ClientReply.PubSubResult pubSub -> pubSub.toString();
            case ClientReply.Invalidations changed -> changed.toString();
            case ClientReply.ChangedKeys changed ->
                "ChangedKeys " + changed.keys().size() + " until " + changed.number();
            case ClientReply.Failed failed -> "Failed " + of(failed.failure());
        };
    }

    private String of(PeerRequest request) {
        return switch (request) {
            case PeerRequest.Write write -> "Write " + text(write.key()) + " " + of(write.cell());
            case PeerRequest.PrepareClear clear -> "PrepareClear " + text(clear.key()) + " in " + of(clear.version());
            case PeerRequest.Hint hint ->
                "Hint for " + of(hint.target()) + " " + text(hint.key()) + " " + of(hint.cell());
            case PeerRequest.Read read -> "Read " + text(read.key());
            case PeerRequest.ReadDigest read ->
                "ReadDigest " + text(read.key())
                        + (read.lease() == null
                                ? ""
                                : ", asks for lease " + read.lease().sequence());
            case PeerRequest.Lock lock -> "Lock " + text(lock.key());
            case PeerRequest.Prepare prepare -> "Prepare " + text(prepare.key()) + " in " + of(prepare.ballot());
            case PeerRequest.Accept accept ->
                "Accept " + text(accept.key()) + " " + of(accept.cell()) + " based on "
                        + of(accept.links().get(0).parent())
                        + (accept.next() == null ? "" : ", and promise " + of(accept.next()));
        };
    }

    private static String of(PeerReply.SettledState state) {
        return switch (state) {
            case SETTLED -> "";
            case UNSETTLED -> ", not settled";
            case FORGOTTEN -> ", unknown whether settled";
        };
    }

    private String of(PeerReply reply) {
        return switch (reply) {
            case PeerReply.WriteReply written ->
                written.superseding() == null ? "Written" : "Written, but superseded by " + of(written.superseding());
            case PeerReply.HintStored ignored -> "HintStored";
            case PeerReply.Locked _ -> "Locked";
            case PeerReply.ReadReply read -> "ReadReply " + of(read.cell()) + of(read.settledState());
            case PeerReply.DigestReply read ->
                "DigestReply " + of(read.digest()) + of(read.settledState())
                        + (read.term() == LeaseMessage.NO_TERM ? "" : ", leased in term " + read.term());
            case PeerReply.Promised promised ->
                "Promised, holding " + of(promised.cell()) + (promised.settled() ? "" : ", not settled");
            case PeerReply.Accepted ignored -> "Accepted";
            case PeerReply.ParentMissing ignored -> "ParentMissing";
            case PeerReply.DuplicateWrite ignored -> "DuplicateWrite";
            case PeerReply.BallotRejected rejected -> "BallotRejected for " + of(rejected.version());
            case PeerReply.Refused refused -> "Refused " + of(refused.failure());
        };
    }

    private String of(SyncRequest request) {
        String partition = " of partition " + request.partition();
        return switch (request) {
            case SyncRequest.NextEntries page ->
                "Page" + partition + (page.after() == null ? "" : " after " + text(page.after()));
            case SyncRequest.SlotDigests ignored -> "SlotDigests" + partition;
            case SyncRequest.SlotVersions versions -> "SlotVersions of slot " + versions.slot();
            case SyncRequest.Cells cells -> "Cells of " + cells.keys().size() + " keys" + partition;
            case SyncRequest.Roots roots -> "Roots of " + roots.roots().size() + " partitions";
            case SyncRequest.LeafDigests digests -> "LeafDigests of slot " + digests.slot();
            case SyncRequest.Heads heads ->
                "Heads" + partition + (heads.after() == null ? "" : " after " + text(heads.after()));
            case SyncRequest.CountKeys ignored -> "CountKeys" + partition;
            case SyncRequest.Push push -> "Push of " + push.entries().size() + " cells" + partition;
            case SyncRequest.Purge purge ->
                "Purge of " + purge.partitions().size() + " partitions, before "
                        + (purge.purgeBoundaryMillis() - SimulatedClock.GENESIS_MILLIS);
        };
    }

    private String of(SyncReply reply) {
        return switch (reply) {
            case SyncReply.Entries entries ->
                entries.entries().size() + " Entries" + (entries.more() ? ", and more" : "");
            case SyncReply.SlotDigestsReply digests -> digests.digests().size() + " SlotDigests";
            case SyncReply.SlotVersionsReply versions ->
                versions.keys().size() + " SlotVersions" + (versions.more() ? ", and more" : "");
            case SyncReply.LeafDigestsReply digests -> digests.digests().size() + " LeafDigests";
            case SyncReply.RootsReply roots ->
                roots.equal().size() + " Roots equal, " + roots.different().size() + " different";
            case SyncReply.HeadsReply heads -> heads.heads().size() + " Heads" + (heads.more() ? ", and more" : "");
            case SyncReply.KeysCounted counted -> "KeysCounted " + counted.live();
            case SyncReply.PushAck ignored -> "Taken";
            case SyncReply.Purged purged -> "Purged " + purged.partitions().size() + " partitions";
            case SyncReply.Refused refused -> "Refused " + of(refused.failure());
        };
    }

    private String of(RingMessage message) {
        return switch (message) {
            case RingMessage.Prepare m -> "Prepare ring " + m.epoch() + " in " + of(m.ballot());
            case RingMessage.Promise m ->
                "Promise ring " + m.epoch() + " in " + of(m.ballot())
                        + (m.acceptedIn() == null ? "" : ", accepted " + m.accepted() + " in " + of(m.acceptedIn()));
            case RingMessage.Accept m -> "Accept " + m.ring() + " in " + of(m.ballot());
            case RingMessage.Accepted m -> "Accepted ring " + m.epoch() + " in " + of(m.ballot());
            case RingMessage.Preempted m -> "Outbid for ring " + m.epoch() + " by " + of(m.promised());
            case RingMessage.Behind m -> "Behind, at ring " + m.epoch();
            case RingMessage.FetchRing m -> "AskRing newer than " + m.epoch();
            case RingMessage.Decided m -> "Decided " + m.ring();
            case RingMessage.Recover m -> (m.isConfirmed() ? "Recover with " : "Check recovery with ") + m.ring();
            case RingMessage.RecoverReply m ->
                m.rejection() == null ? "Recovery vote: " + m.hasVoted() : "Recovery rejected: " + m.rejection();
            case RingMessage.Change m -> "Change: " + m.change();
            case RingMessage.ChangeReply m ->
                m.rejection() == null ? "Change started in ring " + m.epoch() : "Change rejected: " + m.rejection();
        };
    }

    private String of(Ballot ballot) {
        return "ballot " + ballot.round() + "@" + of(ballot.node());
    }

    private String of(@Nullable Digest digest) {
        return digest == null ? "nothing" : of(digest.version()) + " #" + Integer.toHexString(digest.checksum());
    }

    private String of(@Nullable Cell cell) {
        return switch (cell) {
            case null -> "nothing";
            case Cell.Tombstone tombstone -> "deleted " + of(tombstone.version());
            case Cell.Live live ->
                "= " + text(live.value()) + " " + of(live.version())
                        + (live.expiresAtMillis() == Cell.NEVER
                                ? ""
                                : " until " + (live.expiresAtMillis() - SimulatedClock.GENESIS_MILLIS));
        };
    }

    private String of(Cell.@Nullable Live cell, @Nullable Version seen) {
        return cell == null ? "nothing, seen " + of(seen) : of(cell);
    }

    private static String of(Failure failure) {
        return failure.message() + " (effect " + failure.effect() + ")";
    }

    String of(Operation operation) {
        return String.format(
                Locale.ROOT,
                "%s via %s [%.3f..%.3f ms]: %s %s%s -> %s",
                operation.client(),
                of(operation.coordinator()),
                operation.invokedNanos() / 1e6,
                operation.completedNanos() / 1e6,
                of(operation.action()),
                text(operation.key()),
                at(operation.level(), operation.sloppy()),
                of(operation.result()));
    }

    private static String of(Operation.Action action) {
        return switch (action) {
            case Operation.Get ignored -> "get";
            case Operation.Put put -> "put " + quoted(put.value()) + timeToLive(put.timeToLiveMillis()) + " into";
            case Operation.Delete ignored -> "delete";
        };
    }

    private String of(Operation.Result result) {
        return switch (result) {
            case Operation.Read read ->
                (read.value() == null ? "nothing" : quoted(read.value())) + ", seen " + of(read.seen());
            case Operation.Written written ->
                "written " + of(written.version())
                        + (written.hintedAcks() == 0 ? "" : ", " + written.hintedAcks() + " by fallback nodes");
            case Operation.Failed failed -> failed.reason() + ", effect " + failed.effect();
        };
    }

    private static String quoted(String value) {
        return '"' + value + '"';
    }

    static String text(Key key) {
        return new String(key.bytes(), StandardCharsets.UTF_8);
    }

    private static String text(TypedValue value) {
        return (value.isString() ? "" : value.kind() + " ") + quoted(PaddedText.decode(value.bytes()));
    }

    private static String at(@Nullable Consistency level) {
        return level == null ? "" : " at " + level;
    }

    private static String at(@Nullable Consistency level, boolean sloppy) {
        return at(level) + (sloppy ? ", sloppy" : "");
    }

    private static String timeToLive(long millis) {
        return millis > 0 ? " for " + millis + " ms" : "";
    }
}
