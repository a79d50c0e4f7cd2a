package io.murmur.datatypes.page;

import static io.murmur.datatypes.page.PageRequests.bytesOf;

import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue;
import io.murmur.protocol.Failure;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Decides whether the roots of one change can be committed, and keeps them small. Not thread-safe. */
final class RootAdmission {
    private final AtomicExecutor operation;
    private final PageRequests requests;
    private final PageStore store;
    private final Consistency level;

    /** The uncommitted collections that are leased until the change's deadline, with the key in their owner record. */
    private final Map<CollectionId, Key> leased = new HashMap<>();

    private final Set<PageName> written = new HashSet<>();

    /** A root and the key that holds it. */
    record Placed(Key key, StoredRoot root) {}

    RootAdmission(AtomicExecutor operation, PageRequests requests, Consistency level) {
        this.operation = operation;
        this.requests = requests;
        this.store = requests.store();
        this.level = level;
    }

    /**
     * Returns the value to commit for a root, which omits the inline pages that are durable.
     *
     * @param replaced the key's cell before the change
     * @param previous the root with the same id before the change, or null if there was none
     * @param unflushed receives the remaining inline pages
     * @throws Postponed if pages or a lease must be written first
     * @throws PageException if the change is too large, or the cache is full
     */
    TypedValue admit(Placed next, Cell replaced, @Nullable Placed previous, Map<Key, List<Page>> unflushed) {
        if (store.cluster().isFull(next.key) && grows(next.root, replaced, previous)) {
            throw new PageException(new Failure.CacheFull(next.key.cache()));
        }
        CollectionId id = next.root.id();
        boolean isUploaded = previous == null && (leased.containsKey(id) || !operation.hasCreated(id));
        if (isUploaded && !Objects.equals(next.key, leased.get(id))) {
            throw new Postponed(() -> requests.renewUpload(next.key, id, level, requests.remainingTime())
                    .thenRun(() -> leased.put(id, next.key)));
        }
        List<Page> inline = next.root.inlinePages();
        if (inline.isEmpty()) {
            return next.root.value();
        }
        List<Page> pending =
                inline.stream().filter(page -> !isDurable(page.name())).toList();
        long firstNew = previous == null ? 0 : previous.root.nextPageNumber();
        List<Page> backlog =
                pending.stream().filter(page -> page.name().number() < firstNew).toList();
        long addedBytes = bytesOf(pending) - bytesOf(backlog);
        if (pending.stream().anyMatch(page -> page.content().length > Limits.VALUE_CEILING_BYTES)) {
            throw new PageException(new Failure.BadRequest(
                    "an element of '" + next.key + "' is too large; with its name or fields, it must be below "
                            + (Limits.VALUE_CEILING_BYTES >> 20) + " MiB"));
        }
        if (addedBytes > AtomicExecutor.MAX_BYTES) {
            throw new PageException(new Failure.BadRequest("the command writes more than "
                    + (AtomicExecutor.MAX_BYTES >> 20) + " MiB to '" + next.key + "'; split it into smaller commands"));
        }
        // A change that has waited gets a higher limit, or newer changes could keep overtaking it.
        long maxBacklogBytes = store.settings().maxBacklogBytes() * (written.isEmpty() ? 1L : 8L);
        if (previous != null && addedBytes > 0 && bytesOf(backlog) > maxBacklogBytes) {
            throw new Postponed(() -> store.flusher()
                    .flush(previous.key, level, backlog)
                    .thenRunAsync(() -> markWritten(backlog), requests.loop()));
        }
        // Storing pages ahead again would not help if they depend on the time, or on a root that keeps changing.
        boolean staysInline =
                leased.containsKey(id) && bytesOf(pending) <= store.settings().maxRerunInlineBytes();
        if (addedBytes > store.settings().maxInlineBytes() && !staysInline) {
            operation.pinned().reserveForWrite(addedBytes);
            throw new Postponed(() -> writeAhead(next, previous, pending));
        }
        unflushed.put(next.key, pending);
        return pending.size() == inline.size() ? next.root.value() : next.root.without(this::isDurable);
    }

    /** Accepts removals, which add a few bytes while they are buffered, or convert a flat collection. */
    private static boolean grows(StoredRoot next, Cell replaced, @Nullable Placed previous) {
        if (previous == null) {
            return !(replaced instanceof Cell.Live live && live.kind().group() == TypedValue.Group.FLAT_COLLECTION);
        }
        if (next.kind() == TypedValue.Kind.STREAM && Arrays.equals(next.header(), previous.root.header())) {
            // No entry was added. Consumers must be able to receive entries, or they could not free capacity.
            return false;
        }
        return next.totalBytes() > previous.root.totalBytes() && next.entryCount() >= previous.root.entryCount();
    }

    /** Writes the pages of an uncommitted root. The next run produces them again, unless its input has changed. */
    private CompletableFuture<Void> writeAhead(Placed next, @Nullable Placed previous, List<Page> pages) {
        CollectionId id = next.root.id();
        Key key = previous == null ? next.key : previous.key;
        return requests.updateOwner(key, id, level, new OwnerRecord.Create(key, requests.remainingTime()))
                .thenCompose(done -> requests.write(key.cache(), level, pages))
                .thenRun(() -> {
                    leased.put(id, key);
                    markWritten(pages);
                });
    }

    private void markWritten(List<Page> pages) {
        pages.forEach(page -> written.add(page.name()));
    }

    private boolean isDurable(PageName name) {
        return written.contains(name) || store.cache().isDurable(name);
    }
}
