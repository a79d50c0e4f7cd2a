/**
 * Finds out what uses the space, which queues are behind and which locks are held
 * (docs/design/operations.md#inspecting-the-data). It reads data only when a request asks for it.
 *
 * <ul>
 *   <li>{@link io.murmur.engine.survey.DataSurvey} is the entry point, and combines the results of all shards.
 *   <li>{@link io.murmur.engine.survey.SurveyAssignment} selects the one replica that reports a partition.
 *   <li>{@link io.murmur.engine.survey.SurveyScan} reads these partitions into a
 *       {@link io.murmur.engine.survey.SpaceTally}.
 *   <li>{@link io.murmur.engine.survey.QueueMonitor} reads the queues and locks that scans and writes have revealed.
 * </ul>
 */
@NullMarked
package io.murmur.engine.survey;

import org.jspecify.annotations.NullMarked;
