package io.murmur.spi;

import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Key;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Notifies several observers in order. Nested ones are flattened, because every write calls each of them. */
final class CellObservers implements CellObserver {

    private final CellObserver[] observers;

    CellObservers(CellObserver first, CellObserver second) {
        observers = Stream.concat(flatten(first), flatten(second)).toArray(CellObserver[]::new);
    }

    private static Stream<CellObserver> flatten(CellObserver observer) {
        return observer instanceof CellObservers several ? Stream.of(several.observers) : Stream.of(observer);
    }

    @Override
    public void changed(Key key, @Nullable CellView previous, Cell current) {
        for (CellObserver observer : observers) {
            observer.changed(key, previous, current);
        }
    }

    @Override
    public void overwritten(Key key, Cell written, boolean isVisible) {
        for (CellObserver observer : observers) {
            observer.overwritten(key, written, isVisible);
        }
    }

    @Override
    public void changed(int firstSlot, int lastSlot) {
        for (CellObserver observer : observers) {
            observer.changed(firstSlot, lastSlot);
        }
    }

    @Override
    public void lost(int firstSlot, int lastSlot) {
        for (CellObserver observer : observers) {
            observer.lost(firstSlot, lastSlot);
        }
    }
}
