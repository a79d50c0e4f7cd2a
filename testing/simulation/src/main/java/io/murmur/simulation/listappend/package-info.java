/**
 * Checks histories of transactions on lists for strict serializability, as Elle does (K. Kingsbury and P. Alvaro,
 * "Elle: Inferring Isolation Anomalies from Experimental Observations", VLDB 2020). The simulator and the tests with
 * real processes record such histories. In reading order:
 * <ul>
 *   <li>{@link ListOperation} is one step of a transaction, and {@link TransactionGenerator} generates them.
 *   <li>{@link ListTransaction} records the operations with their timing and outcome.
 *   <li>{@link ListAppendCheck} returns the {@linkplain Anomaly anomalies} of a history. {@link KeyAccess},
 *       {@link VersionOrder} and {@link LaneOrder} infer the dependencies, and {@link DependencyGraph} finds a
 *       cycle.
 * </ul>
 */
@NullMarked
package io.murmur.simulation.listappend;

import org.jspecify.annotations.NullMarked;
