/**
 * The interfaces through which the parts of a node reach each other and the outside world. The {@code node} module
 * implements them with sockets, files and threads, and the simulator with a single event queue.
 *
 * <ul>
 *   <li>{@link Loop}, {@link Timers}, {@link Throttle}: scheduling.
 *   <li>{@link Network}: best-effort delivery of messages to other nodes.
 *   <li>{@link Storage}: the durable cells of one replica, with {@link PaxosPromises}, {@link AccessCounters},
 *       {@link CellObserver}, {@link Rebuild} and {@link PurgeBoundaries}. {@link Disk}: the files below it.
 *   <li>{@link Hints}: writes that are kept for unreachable replicas.
 *   <li>{@link Liveness}, {@link RingSource}: a node's view of the cluster.
 *   <li>{@link Fatal}: stops the node after an unrecoverable error.
 * </ul>
 */
@NullMarked
package io.murmur.spi;

import org.jspecify.annotations.NullMarked;
