/**
 * A write-behind example: {@link io.murmur.examples.scores.Game} generates scores, and
 * {@link io.murmur.examples.scores.ScoreTable} writes them to the database.
 */
@NullMarked
package io.murmur.examples.scores;

import org.jspecify.annotations.NullMarked;
