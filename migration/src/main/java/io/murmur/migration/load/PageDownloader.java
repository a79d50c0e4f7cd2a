package io.murmur.migration.load;

import io.murmur.client.MurmurClient;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageLists;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.Key;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;

/**
 * Downloads the pages that collections have gained since their previous download. Not thread-safe. All methods block.
 */
public final class PageDownloader {

    private static final int MAX_RECENT_PAGES = 1 << 16;

    /**
     * How often a long download asks the cluster to keep the pages. A short one relies on the grace period of deleted
     * pages, or else the garbage of a busy collection would never be deleted.
     */
    private static final Duration RETAIN_INTERVAL = Duration.ofSeconds(5);

    private final MurmurClient client;
    private final Sink sink;
    private final DownloadHistory history = new DownloadHistory(MAX_RECENT_PAGES);
    private long retainedNanos;

    /** Receives pages, children before their parents. */
    public interface Sink {
        void add(Page page) throws IOException;
    }

    public PageDownloader(MurmurClient client, Sink sink) {
        this.client = client;
        this.sink = sink;
    }

    /** Forgets all earlier downloads. */
    public void reset() {
        history.clear();
    }

    /** Downloads the new pages of a root that are not inline, and returns false if one is missing. */
    public boolean download(Key key, StoredRoot root) throws IOException {
        retainedNanos = System.nanoTime();
        if (!download(new TransferClient(client, key), root.walk().next(Integer.MAX_VALUE))) {
            return false;
        }
        history.completeBelow(
                root.id(),
                root.inlinePages().stream()
                        .mapToLong(page -> page.name().number())
                        .min()
                        .orElse(root.nextPageNumber()));
        return true;
    }

    private boolean download(TransferClient source, List<PageName> subtrees) throws IOException {
        LinkedHashSet<PageName> remaining = new LinkedHashSet<>(subtrees);
        remaining.removeIf(history::contains);
        int batchSize = PageLists.MAX_READ_PAGES;
        while (!remaining.isEmpty()) {
            if (System.nanoTime() - retainedNanos > RETAIN_INTERVAL.toNanos()) {
                source.retain(remaining.getFirst().collection());
                retainedNanos = System.nanoTime();
            }
            List<Page> pages = source.read(remaining.stream().limit(batchSize).toList());
            List<PageName> children =
                    pages.stream().flatMap(page -> page.references().stream()).toList();
            if (pages.isEmpty() || !download(source, children)) {
                return false;
            }
            for (Page page : pages) {
                sink.add(page);
                history.add(page.name());
                remaining.remove(page.name());
            }
            batchSize = Math.min(PageLists.MAX_READ_PAGES, 2 * pages.size());
        }
        return true;
    }
}
