package io.murmur.scenarios;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.spi.atomic.TransactionView;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Forwards to another view. */
abstract class AlteredView implements TransactionView {
    private final TransactionView view;

    AlteredView(TransactionView view) {
        this.view = view;
    }

    @Override
    public long wallMillis() {
        return view.wallMillis();
    }

    @Override
    public Cell get(Key key) {
        return view.get(key);
    }

    @Override
    public void put(Key key, Cell cell) {
        view.put(key, cell);
    }

    @Override
    public boolean hasUncommittedChange(Key key) {
        return view.hasUncommittedChange(key);
    }

    @Override
    public boolean hasTags(Key key) {
        return view.hasTags(key);
    }

    @Override
    public void dropTags(Key key) {
        view.dropTags(key);
    }

    @Override
    public boolean isLocked(Key key) {
        return view.isLocked(key);
    }

    @Override
    public CompletableFuture<Void> lock(List<Key> keys) {
        return view.lock(keys);
    }

    @Override
    public int wrongRuns() {
        return view.wrongRuns();
    }

    @Override
    public boolean hasFailed() {
        return view.hasFailed();
    }
}
