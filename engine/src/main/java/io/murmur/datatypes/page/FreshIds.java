package io.murmur.datatypes.page;

import io.murmur.datatypes.tree.CollectionId;
import io.murmur.model.Key;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Issues the ids of the collections that one command creates. Each run of a change gets the same ids, so that it
 * produces the pages that an earlier run has stored. Not thread-safe.
 */
final class FreshIds {
    private final PageStore store;
    private final Set<CollectionId> issued = new HashSet<>();
    private final Map<Key, List<CollectionId>> reusable = new HashMap<>();
    private final Map<Key, Integer> usedInRun = new HashMap<>();

    FreshIds(PageStore store) {
        this.store = store;
    }

    CollectionId next(Key key) {
        List<CollectionId> ids = reusable.computeIfAbsent(key, ignored -> new ArrayList<>());
        int index = usedInRun.merge(key, 1, Integer::sum) - 1;
        if (index == ids.size()) {
            ids.add(store.newId(key));
            issued.add(ids.getLast());
        }
        return ids.get(index);
    }

    boolean contains(CollectionId id) {
        return issued.contains(id);
    }

    /** Starts a run, which gets the ids of the previous run if {@code isRerun}. */
    void startRun(boolean isRerun) {
        usedInRun.clear();
        if (!isRerun) {
            reusable.clear();
        }
    }
}
