package io.murmur.engine.feed;

import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;

/** Records the changes of one cache that a {@link ChangeTracker} reports, for the consumers that poll this node. */
interface Journal extends ChangeTracker.Listener {

    /** Limits the memory for retained changes. A consumer that lags further behind scans the cache instead. */
    void setMaxBytes(long bytes);

    /** Starts serving consumers. Called once the tracker receives every change. */
    void open();

    /** Records that all live nodes have reported the changes that they stored before a time. */
    void markReportedUntil(long millis);

    /** Estimates for how many keys {@link #poll} could use the result of {@link ChangeTracker#read}. */
    long recentKeysFor(ClientRequest.GetChanges request);

    /** Returns the keys changed since the requested position, with their values where known. */
    ClientReply.ChangedKeys poll(ClientRequest.GetChanges request, ReportedReads.Values read);
}
