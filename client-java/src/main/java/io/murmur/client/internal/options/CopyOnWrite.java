package io.murmur.client.internal.options;

import java.util.function.Consumer;

/**
 * The fields of an immutable options object. Each option sets a field in a shallow copy before the copy is shared.
 *
 * @param <S> the subclass
 */
abstract class CopyOnWrite<S extends CopyOnWrite<S>> implements Cloneable {

    /** Returns a copy to which the change has been applied. */
    @SuppressWarnings("unchecked") // A clone has the class of its original.
    final S with(Consumer<S> change) {
        try {
            S copy = (S) clone();
            change.accept(copy);
            return copy;
        } catch (CloneNotSupportedException e) {
            throw new AssertionError(e);
        }
    }
}
