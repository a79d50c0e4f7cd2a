package io.murmur.datatypes.page;

import io.murmur.datatypes.tree.InlinePage;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.Cell;
import io.murmur.spi.atomic.UpdateFunction;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The atomic operations with which the {@link PageStore} maintains roots. Clients see none of them as a change. */
public final class RootSteps {
    private RootSteps() {}

    /** Returns the root in a cell, or null if it has none. */
    static @Nullable StoredRoot rootOf(@Nullable Cell cell) {
        return cell instanceof Cell.Live live && live.value().isPaged() ? StoredRoot.of(live.value()) : null;
    }

    /** Drops the inline copies of durable pages, and returns whether there were any. */
    public record DropInline(Predicate<PageName> isDurable) implements UpdateFunction<Boolean> {
        @Override
        public Update<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
            StoredRoot root = rootOf(current);
            return current != null
                            && root != null
                            && root.inline().stream().map(InlinePage::name).anyMatch(isDurable)
                    ? new Update.Put<>(root.without(isDurable), current.expiresAtMillis(), true)
                    : new Update.Keep<>(false);
        }

        @Override
        public boolean isRewrite() {
            return true;
        }
    }

    /**
     * Reads a committed value, and waits while a transaction has locked the key.
     *
     * @param isFence see {@link UpdateFunction#isFence}
     */
    public record Read(boolean isFence) implements UpdateFunction<Optional<Cell.Live>> {
        @Override
        public Update<Optional<Cell.Live>> apply(Cell.@Nullable Live current, long wallMillis) {
            return new Update.Keep<>(Optional.ofNullable(current));
        }
    }

    /** Raises the next page number above that of an uncommitted page, which thereby becomes garbage. */
    public record SkipNumbers(PageName last) implements UpdateFunction<Boolean> {
        @Override
        public Update<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
            StoredRoot root = rootOf(current);
            return current != null
                            && root != null
                            && root.id().equals(last.collection())
                            && root.nextPageNumber() <= last.number()
                    ? new Update.Put<>(root.withPageNumbersAbove(last.number()), current.expiresAtMillis(), true)
                    : new Update.Keep<>(false);
        }

        @Override
        public boolean isRewrite() {
            return true;
        }
    }
}
