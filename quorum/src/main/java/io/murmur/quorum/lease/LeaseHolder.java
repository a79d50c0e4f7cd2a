package io.murmur.quorum.lease;

import com.google.common.collect.HashBasedTable;
import com.google.common.collect.Table;
import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Version;
import io.murmur.peer.LeaseMessage;
import io.murmur.peer.LeaseMessage.Keys;
import io.murmur.peer.LeaseMessage.Range;
import io.murmur.peer.PeerReply;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.spi.HeapShare;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Asks for read leases, checks them against the cells that reads find, and releases them. */
public final class LeaseHolder implements HeldLeases {

    private record TermId(NodeId grantor, long id) {}

    /**
     * Voids the leases of a partition that are on cells below a version, and were asked for up to a sequence number.
     */
    private record ReleasedRange(Version below, long sequence) {}

    private final QuorumEnvironment environment;
    private final Clock clock;
    private final RecentReads reads;
    private final Map<TermId, HeldTerm> terms = new LinkedHashMap<>();

    /** The released ranges, by cache and partition. */
    private final Table<String, Integer, ReleasedRange> ranges = HashBasedTable.create();

    /**
     * Has a secret key, so that no client can construct two keys with the same fingerprint. Null until the first ask.
     */
    private @Nullable HashFunction fingerprints;

    private long id;
    private long lastSequence;
    private boolean isStopped;

    public LeaseHolder(QuorumEnvironment environment, QuorumSettings settings) {
        this.environment = environment;
        this.clock = environment.clock();
        this.reads = new RecentReads(settings.bytes(HeapShare.READ_LEASES) / 2);
    }

    @Override
    public void onRead(Key key) {
        reads.countRead(key.hashCode());
    }

    @Override
    public boolean mayHaveLease(Key key) {
        int index = reads.find(key.hashCode());
        return index != RecentReads.NONE && reads.term(index) != null;
    }

    @Override
    public @Nullable Request ask(Key key) {
        int index = reads.find(key.hashCode());
        if (index == RecentReads.NONE || !reads.deservesLease(index) || isStopped) {
            return null;
        }
        if (fingerprints == null) {
            id = environment.calls().nextId();
            fingerprints = Hashing.sipHash24(
                    environment.random().nextLong(), environment.random().nextLong());
        }
        Request request = newRequest();
        reads.onAsked(index, lastSequence);
        return request;
    }

    private Request newRequest() {
        return new Request(new LeaseMessage.Ask(id, ++lastSequence), clock.monotonicNanos(), clock.systemMillis());
    }

    @Override
    public void onReply(NodeId from, Key key, Request request, PeerReply.DigestReply reply, long uptimeNanos) {
        if (reply.term() == LeaseMessage.NO_TERM) {
            return;
        }
        HeldTerm term = extend(new TermId(from, reply.term()), key.slot(), request);
        int index = reads.find(key.hashCode());
        long sequence = request.ask().sequence();
        if (index != RecentReads.NONE
                && reads.isAwaited(index, sequence)
                && reply.settledState() != PeerReply.SettledState.UNSETTLED) {
            Digest digest = Objects.requireNonNullElse(reply.digest(), Digest.ABSENT);
            reads.setLease(index, sequence, term, fingerprint(key, digest), uptimeNanos);
        }
    }

    private HeldTerm extend(TermId termId, int slot, Request request) {
        HeldTerm term = terms.get(termId);
        if (term == null) {
            terms.values().removeIf(old -> old.ageNanos(request.sentNanos()) > RETENTION.toNanos());
            term = new HeldTerm(termId.grantor(), termId.id(), slot, request);
            terms.put(termId, term);
        }
        term.extend(request);
        return term;
    }

    /** Hashes one array, which is faster than passing each field to a hasher. */
    private long fingerprint(Key key, Digest digest) {
        Version version = digest.version();
        byte[] cache = key.cache().getBytes(StandardCharsets.US_ASCII);
        ByteBuffer input = ByteBuffer.allocate(3 * Long.BYTES + Integer.BYTES + 2 + cache.length + key.bytes().length)
                .putLong(version.timestamp())
                .putLong(version.node().high())
                .putLong(version.node().low())
                .putInt(digest.checksum())
                .put((byte) key.kind().code())
                .put((byte) cache.length)
                .put(cache)
                .put(key.bytes());
        return Objects.requireNonNull(fingerprints).hashBytes(input.array()).asLong();
    }

    @Override
    public @Nullable Lease find(Key key, @Nullable Cell cell) {
        int index = reads.find(key.hashCode());
        HeldTerm term = index == RecentReads.NONE || isStopped ? null : reads.term(index);
        if (term == null) {
            return null;
        }
        long now = clock.monotonicNanos();
        if (term.needsRenewal(now)) {
            term.onRenewalSent(newRequest());
            send(term.grantor(), term.slot(), new LeaseMessage.Renew(term.id(), lastSequence));
        }
        Digest digest = cell == null ? Digest.ABSENT : Digest.of(cell);
        boolean isValid = term.isRunning(now, clock)
                && reads.fingerprint(index) == fingerprint(key, digest)
                && !isInReleasedRange(key, digest.version(), reads.sequence(index));
        return isValid ? new Lease(term.grantor(), reads.sinceNanos(index)) : null;
    }

    private boolean isInReleasedRange(Key key, Version version, long sequence) {
        ReleasedRange range = ranges.isEmpty() ? null : ranges.get(key.cache(), partitionOf(key));
        return range != null && sequence <= range.sequence() && range.below().isAfter(version);
    }

    private int partitionOf(Key key) {
        return environment.ring().current().partitionOf(key.slot());
    }

    @Override
    public void release(Key key) {
        release(key, reads.find(key.hashCode()));
    }

    private void release(Key key, int index) {
        if (index != RecentReads.NONE) {
            HeldTerm term = reads.term(index);
            reads.release(index);
            if (term != null) {
                send(term.grantor(), term.slot(), new LeaseMessage.Release(new Keys(key.hashCode()), lastSequence));
            }
        }
    }

    @Override
    public void onChange(Key key) {
        release(key, reads.countChange(key.hashCode()));
    }

    @Override
    public void receive(NodeId from, LeaseMessage message, LeaseMessage.ToHolder body) {
        if (fingerprints == null || message.id() != id) {
            return;
        }
        switch (body) {
            case LeaseMessage.Recall(LeaseMessage.Scope scope) -> {
                switch (scope) {
                    case Keys keys -> onRecall(keys);
                    case Range range -> onRecall(range);
                }
                send(from, message.slot(), new LeaseMessage.Release(scope, lastSequence));
            }
            case LeaseMessage.Renewed(long termId, long sequence) -> {
                HeldTerm term = terms.get(new TermId(from, termId));
                if (term != null) {
                    term.onRenewed(sequence);
                }
            }
        }
    }

    private void onRecall(Keys keys) {
        int index = reads.find(keys.hash());
        if (index != RecentReads.NONE) {
            if (reads.term(index) != null) {
                // This shard has not seen the change, so it also misses those that happen while it holds no lease.
                reads.countChange(keys.hash());
                reads.countChange(keys.hash());
            }
            reads.release(index);
        }
    }

    /** Keeps the leases on newer cells, so that a full cache, which evicts by age, stays local. */
    private void onRecall(Range range) {
        String cache = RangeTombstone.cacheOf(range.key().cache());
        int partition = partitionOf(range.key());
        ReleasedRange earlier = ranges.get(cache, partition);
        Version below = earlier != null && earlier.below().isAfter(range.version()) ? earlier.below() : range.version();
        ranges.put(cache, partition, new ReleasedRange(below, lastSequence));
    }

    @Override
    public void stop() {
        isStopped = true;
        terms.values().forEach(term -> send(term.grantor(), term.slot(), new LeaseMessage.Resign()));
    }

    private void send(NodeId grantor, int slot, LeaseMessage.ToGrantor body) {
        environment.network().send(grantor, new LeaseMessage(id, slot, body));
    }
}
