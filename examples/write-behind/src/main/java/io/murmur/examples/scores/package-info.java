/** A game whose scores are written behind: {@link io.murmur.examples.scores.Game} makes them, {@link io.murmur.examples.scores.ScoreTable} gets them. */
@NullMarked
package io.murmur.examples.scores;

import org.jspecify.annotations.NullMarked;
