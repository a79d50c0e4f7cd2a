package io.murmur.datatypes.tree;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Finds the pages of one open {@link Root}, and names its new pages. */
final class PageTable {

    private final CollectionId collection;
    private final PageContext context;

    /** The inline pages in ascending order of number, so children precede their parents. */
    private final Map<PageName, InlinePage> inline = new LinkedHashMap<>();

    /**
     * The root's references at the time when all inline pages were last known to be reachable. Null if that is unknown,
     * for example because a page has been added.
     */
    private @Nullable List<PageName> checkedReferences;

    private long nextNumber;
    private @Nullable ReadLimit limit;

    PageTable(CollectionId collection, PageContext context, long nextNumber, List<InlinePage> inlinePages) {
        this.collection = collection;
        this.context = context;
        this.nextNumber = nextNumber;
        inlinePages.forEach(page -> inline.put(page.name(), page));
    }

    CollectionId collection() {
        return collection;
    }

    TreeShape shape() {
        return context.shape();
    }

    long nextNumber() {
        return nextNumber;
    }

    /** Returns a page, or throws {@link MissingPages}. */
    Page get(PageName name) {
        InlinePage page = inline.get(name);
        if (page != null) {
            return page.toPage();
        }
        Page stored = context.page(name);
        if (stored == null) {
            throw new MissingPages(List.of(name));
        }
        return stored;
    }

    /** Implements {@link Root#tryRead}. */
    <T> @Nullable T tryRead(long maxBytes, Supplier<T> reader) {
        limit = new ReadLimit(maxBytes);
        try {
            return reader.get();
        } catch (ReadLimit.Exceeded e) {
            return null;
        } finally {
            limit = null;
        }
    }

    /** Counts a page that is about to be used against the limit of {@link #tryRead}, before it is requested. */
    void count(PageName name, long bytes) {
        if (limit != null) {
            limit.count(name, bytes);
        }
    }

    boolean isInMemory(PageName name) {
        return inline.containsKey(name) || context.page(name) != null;
    }

    /** Creates an inline page. */
    PageName add(byte[] content, boolean hasReferences) {
        PageName name = new PageName(collection, nextNumber + (hasReferences ? 1 : 0), PageName.checksumOf(content));
        nextNumber += 2;
        inline.put(name, new InlinePage(new Page(name, content)));
        checkedReferences = null;
        return name;
    }

    /** Records the references of a decoded root, all of whose inline pages are reachable. */
    void setDecodedReferences(List<PageName> rootReferences) {
        checkedReferences = rootReferences;
    }

    /** Drops unreachable inline pages. No stored page has to be read, because none refers to an inline page. */
    void retainReachable(List<PageName> rootReferences) {
        if (inline.isEmpty() || rootReferences.equals(checkedReferences)) {
            return;
        }
        checkedReferences = rootReferences;
        Set<PageName> reachable = new HashSet<>(rootReferences);
        for (InlinePage page : inlinePages().reversed()) {
            if (!reachable.contains(page.name())) {
                inline.remove(page.name());
            } else {
                reachable.addAll(page.references());
            }
        }
    }

    List<InlinePage> inlinePages() {
        return List.copyOf(inline.values());
    }

    void clearInlinePages() {
        inline.clear();
    }
}
