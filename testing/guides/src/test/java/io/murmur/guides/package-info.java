/** Runs the code samples in the documentation. Start with {@link io.murmur.guides.GuideSamplesTest}. */
@NullMarked
package io.murmur.guides;

import org.jspecify.annotations.NullMarked;
