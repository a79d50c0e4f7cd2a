package io.murmur.client.internal.view;

import io.murmur.client.CollectionView;

/** A view whose operations can be redirected into a transaction. All views implement it. */
public interface InternalView {

    ViewRequests requests();

    /** Returns a view of the same type, with the same codecs, that uses other requests. */
    CollectionView with(ViewRequests other);
}
