/**
 * Reports changed keys to client-side caches and to change-feed consumers. On each replica a
 * {@link io.murmur.engine.feed.ChangeReporter} reports every change. On the subscribing node a
 * {@link io.murmur.engine.feed.ChangeTracker} notifies its listener once no read can miss the change.
 * {@link io.murmur.engine.feed.ChangeJournals} keeps the changes for consumers that poll, and {@code ReportedReads}
 * derives the new values of the changed keys from the reports. {@link io.murmur.engine.feed.InvalidationFeeds} forwards
 * the reports to near caches.
 */
@NullMarked
package io.murmur.engine.feed;

import org.jspecify.annotations.NullMarked;
