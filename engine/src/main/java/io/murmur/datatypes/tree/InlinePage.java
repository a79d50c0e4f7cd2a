package io.murmur.datatypes.tree;

import java.util.List;

/**
 * A page that is stored inside a root. Most changes write such a page to the next root unmodified, so its content is
 * copied only on demand. Immutable.
 */
public final class InlinePage {
    private final PageName name;
    private final ByteRange content;

    InlinePage(Page page) {
        this.name = page.name();
        this.content = ByteRange.of(page.content());
    }

    /** Reads the output of {@link #write}. */
    InlinePage(PageReader in) {
        this.name = in.readReference();
        this.content = in.readRange();
    }

    void write(PageWriter out) {
        out.writeReference(name, 0);
        out.writeRange(content);
    }

    public PageName name() {
        return name;
    }

    /** Returns the size of the content in bytes. */
    public int length() {
        return content.length();
    }

    public Page toPage() {
        return new Page(name, content.toArray());
    }

    public static List<Page> toPages(List<InlinePage> pages) {
        return pages.stream().map(InlinePage::toPage).toList();
    }

    /** Returns the pages that this page refers to directly. */
    List<PageName> references() {
        return name.hasReferences() ? toPage().references() : List.of();
    }
}
