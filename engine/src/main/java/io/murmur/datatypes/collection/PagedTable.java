package io.murmur.datatypes.collection;

import io.murmur.datatypes.tree.PagedTree;
import io.murmur.datatypes.tree.Root;
import io.murmur.datatypes.tree.TreeEntry;
import io.murmur.model.Cell;
import io.murmur.protocol.wire.ExpiringValue;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds the elements of a hash or set in three trees. The live elements are all persistent ones followed by a suffix of
 * the expiry index, so they can be counted and selected by rank without reading expired ones. Each change deletes a few
 * expired elements.
 *
 * @param <P> the data stored for each name
 */
final class PagedTable<P> implements TableLayout<P> {

    static final int TREES = 3;
    static final int PERSISTENT = 0;
    static final int EXPIRING = 1;
    private static final int BY_EXPIRY = 2;

    /** The number of expired elements deleted for each changed one. More than one, so that a backlog shrinks. */
    private static final int DELETIONS_PER_CHANGE = 2;

    private final Root root;
    /** Maps the {@link NameKey} of each persistent element to its value. */
    private final PagedTree persistent;
    /** Maps the {@link NameKey} of each other element to its expiry time and value. */
    private final PagedTree expiring;
    /** Has a {@link NumberKey} for each entry of {@link #expiring}. */
    private final PagedTree byExpiry;

    private final ElementCodec<P> codec;
    private final long nowMillis;
    private final List<BinaryString> deletedExpired = new ArrayList<>();

    /**
     * Caches the results of {@link #get}, so that a request that repeats a name does not copy a large value each time.
     */
    private final Map<BinaryString, P> found = new HashMap<>();

    private long changeCount;

    PagedTable(Root root, ElementCodec<P> codec, long nowMillis) {
        this.root = root;
        this.persistent = root.tree(PERSISTENT);
        this.expiring = root.tree(EXPIRING);
        this.byExpiry = root.tree(BY_EXPIRY);
        this.codec = codec;
        this.nowMillis = nowMillis;
    }

    /** Fills an empty root with the elements of another table. */
    static <P> PagedTable<P> copyOf(TableLayout<P> source, Root root, ElementCodec<P> codec) {
        // The source has no expired elements.
        PagedTable<P> table = new PagedTable<>(root, codec, Long.MIN_VALUE);
        table.fill(source);
        return table;
    }

    private void fill(TableLayout<P> source) {
        List<Map.Entry<BinaryString, P>> withoutExpiry = new ArrayList<>();
        List<Map.Entry<BinaryString, P>> withExpiry = new ArrayList<>();
        source.forEach((name, element) ->
                (codec.expiry(element) == Cell.NEVER ? withoutExpiry : withExpiry).add(Map.entry(name, element)));
        Trees.fill(persistent, withoutExpiry, each -> NameKey.of(each.getKey()), each -> codec.value(each.getValue()));
        Trees.fill(expiring, withExpiry, each -> NameKey.of(each.getKey()), each -> encodeExpiring(each.getValue()));
        Trees.fill(
                byExpiry,
                withExpiry,
                each -> NumberKey.of(codec.expiry(each.getValue()), each.getKey()),
                each -> Trees.NO_VALUE);
        root.setHeader(source.header());
    }

    private byte[] encodeExpiring(P element) {
        byte[] value = codec.value(element);
        return ByteBuffer.allocate(Long.BYTES + value.length)
                .putLong(codec.expiry(element))
                .put(value)
                .array();
    }

    private P decodeExpiring(byte[] stored) {
        return codec.element(value(stored), expiry(stored));
    }

    /** Returns the value in an entry of {@link #expiring}. */
    static byte[] value(byte[] stored) {
        return Arrays.copyOfRange(stored, Long.BYTES, stored.length);
    }

    /** Returns the expiry time in an entry of {@link #expiring}. */
    static long expiry(byte[] stored) {
        return ByteBuffer.wrap(stored).getLong();
    }

    /** Returns an entry of {@link #expiring}, or null if it is absent or has expired. */
    private byte @Nullable [] unexpired(byte[] key) {
        byte[] stored = expiring.get(key);
        return stored != null && nowMillis < expiry(stored) ? stored : null;
    }

    long nowMillis() {
        return nowMillis;
    }

    private long expiredCount() {
        return byExpiry.lowerBound(NumberKey.first(nowMillis + 1));
    }

    // ---- reads

    @Override
    public int size() {
        return Math.toIntExact(persistent.size() + byExpiry.size() - expiredCount());
    }

    @Override
    public boolean contains(BinaryString name) {
        return expiresAtMillis(name) != null;
    }

    @Override
    public @Nullable P get(BinaryString name) {
        return found.computeIfAbsent(name, this::read);
    }

    private @Nullable P read(BinaryString name) {
        byte[] key = NameKey.of(name);
        byte[] value = persistent.get(key);
        if (value != null) {
            return codec.element(value, Cell.NEVER);
        }
        byte[] stored = unexpired(key);
        return stored == null ? null : decodeExpiring(stored);
    }

    @Override
    public @Nullable Long expiresAtMillis(BinaryString name) {
        byte[] key = NameKey.of(name);
        if (persistent.contains(key)) {
            return Cell.NEVER;
        }
        P element = hasExpiringElements() ? get(name) : null;
        return element == null || codec.expiry(element) <= nowMillis ? null : (Long) codec.expiry(element);
    }

    @Override
    public List<BinaryString> names(int from, int to) {
        long split = persistent.size();
        long shift = expiredCount() - split;
        List<BinaryString> names = Trees.keys(persistent, from, Math.min(to, split), NameKey::name);
        names.addAll(Trees.keys(byExpiry, Math.max(from, split) + shift, to + shift, NumberKey::name));
        return names;
    }

    @Override
    public List<BinaryString> namesAt(long[] ranks) {
        long split = persistent.size();
        long shift = expiredCount() - split;
        persistent.prefetchRanks(
                Arrays.stream(ranks).filter(rank -> rank < split).toArray(), false);
        byExpiry.prefetchRanks(
                Arrays.stream(ranks)
                        .filter(rank -> rank >= split)
                        .map(rank -> rank + shift)
                        .toArray(),
                false);
        return Trees.atRanks(
                ranks,
                rank -> rank < split
                        ? NameKey.name(persistent.keyAt(rank))
                        : NumberKey.name(byExpiry.keyAt(rank + shift)));
    }

    @Override
    public int positions() {
        return isMostlyExpired() ? size() : Math.toIntExact(persistent.size() + expiring.size());
    }

    /** Returns whether it is cheaper to look up each live element of {@link #expiring} than to read all in order. */
    private boolean isMostlyExpired() {
        return 2 * expiredCount() > byExpiry.size();
    }

    @Override
    public void forEach(int from, int to, boolean withValues, BiConsumer<BinaryString, P> action) {
        long split = persistent.size();
        List<TreeEntry> later = to > split ? expiringAt(Math.max(0, from - split), to - split) : List.of();
        if (!withValues) {
            Trees.keys(persistent, from, Math.min(to, split), NameKey::name)
                    .forEach(name -> action.accept(name, codec.element(Trees.NO_VALUE, Cell.NEVER)));
        } else if (from < split) {
            persistent
                    .range(from, Math.min(to, split))
                    .forEach(entry ->
                            action.accept(NameKey.name(entry.key()), codec.element(entry.value(), Cell.NEVER)));
        }
        for (TreeEntry entry : later) {
            if (nowMillis < expiry(entry.value())) {
                action.accept(NameKey.name(entry.key()), decodeExpiring(entry.value()));
            }
        }
    }

    /**
     * Returns the entries of {@link #expiring} in a range of {@link #positions}, where position 0 is the first after
     * the persistent elements.
     */
    private List<TreeEntry> expiringAt(long from, long to) {
        if (!isMostlyExpired()) {
            return expiring.range(from, to);
        }
        long first = expiredCount();
        List<byte[]> keys = NameKey.ofAll(Trees.keys(byExpiry, first + from, first + to, NumberKey::name));
        expiring.prefetch(keys, true);
        return keys.stream()
                .map(key -> new TreeEntry(key, Objects.requireNonNull(expiring.get(key))))
                .toList();
    }

    @Override
    public ScanPage<BinaryString> scan(long cursor, int count) {
        ScanPage<BinaryString> page = NameScan.ofPaged(List.of(persistent, expiring), cursor, count);
        if (expiredCount() == 0) {
            return page;
        }
        prefetch(page.elements(), false);
        return new ScanPage<>(page.elements().stream().filter(this::contains).toList(), page.cursor());
    }

    @Override
    public void prefetch(Collection<BinaryString> names, boolean withValues) {
        List<byte[]> keys = NameKey.ofAll(names);
        persistent.prefetch(keys, withValues);
        expiring.prefetch(keys, true);
    }

    @Override
    public boolean hasExpiringElements() {
        return byExpiry.size() > 0;
    }

    @Override
    public byte[] header() {
        long first = hasExpiringElements() ? NumberKey.number(byExpiry.keyAt(0)) : Cell.NEVER;
        long last = persistent.size() > 0 || !hasExpiringElements()
                ? Cell.NEVER
                : NumberKey.number(byExpiry.keyAt(byExpiry.size() - 1));
        return ExpiringValue.header(first, last, nowMillis);
    }

    // ---- changes

    @Override
    public void prefetchForChange(Collection<BinaryString> names) {
        prefetch(names, false);
        if (hasExpiringElements()) {
            List<byte[]> indexKeys = new ArrayList<>();
            for (BinaryString name : new LinkedHashSet<>(names)) {
                byte[] stored = expiring.get(NameKey.of(name));
                if (stored != null) {
                    indexKeys.add(NumberKey.of(expiry(stored), name));
                }
            }
            byExpiry.prefetch(indexKeys, false);
        }
    }

    @Override
    public void prefetchForExpiry(Collection<BinaryString> names, long expiresAtMillis) {
        if (expiresAtMillis != Cell.NEVER) {
            byExpiry.prefetch(
                    names.stream()
                            .map(name -> NumberKey.of(expiresAtMillis, name))
                            .toList(),
                    false);
        }
    }

    @Override
    public boolean put(BinaryString name, P element) {
        changeCount++;
        found.replace(name, element);
        byte[] key = NameKey.of(name);
        boolean existed = removeExpiring(name, key);
        if (codec.expiry(element) == Cell.NEVER) {
            existed |= !persistent.put(key, codec.value(element));
        } else {
            existed |= persistent.remove(key);
            expiring.put(key, encodeExpiring(element));
            byExpiry.put(NumberKey.of(codec.expiry(element), name), Trees.NO_VALUE);
        }
        return !existed;
    }

    @Override
    public boolean remove(BinaryString name) {
        changeCount++;
        found.remove(name);
        byte[] key = NameKey.of(name);
        return persistent.remove(key) || removeExpiring(name, key);
    }

    /** Removes an element if it has an expiry time, and returns whether it was live. */
    private boolean removeExpiring(BinaryString name, byte[] key) {
        byte[] stored = expiring.get(key);
        if (stored == null) {
            return false;
        }
        expiring.remove(key);
        byExpiry.remove(NumberKey.of(expiry(stored), name));
        boolean isLive = nowMillis < expiry(stored);
        if (!isLive) {
            deletedExpired.add(name);
        }
        return isLive;
    }

    @Override
    public List<BinaryString> finishChanges() {
        List<BinaryString> deleted = deleteFirst(Math.min(expiredCount(), DELETIONS_PER_CHANGE * changeCount));
        deleted.addAll(deletedExpired);
        deletedExpired.clear();
        changeCount = 0;
        root.setHeader(header());
        return deleted;
    }

    @Override
    public boolean deleteExpired(int limit, boolean needsNames) {
        long count = expiredCount();
        if (count > 0 && count == byExpiry.size() && !needsNames) {
            expiring.removeRange(0, count);
            byExpiry.removeRange(0, count);
        } else {
            deletedExpired.addAll(deleteFirst(Math.min(count, limit)));
        }
        return count > 0;
    }

    /** Deletes the first elements of the expiry index, and returns their names. */
    private List<BinaryString> deleteFirst(long count) {
        List<BinaryString> deleted = Trees.keys(byExpiry, 0, count, NumberKey::name);
        if (count > 0) {
            List<byte[]> keys = NameKey.ofAll(deleted);
            expiring.prefetch(keys, false);
            keys.forEach(expiring::remove);
            byExpiry.removeRange(0, count);
        }
        return deleted;
    }
}
