package io.murmur.quorum;

import io.murmur.kernel.data.Cell;
import io.murmur.kernel.data.Version;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Cell that a {@link CasProposer} has the owners accept.
 *
 * @param operations that it is the result of
 * @param isInOneTrip whether it was promised with the cell before
 * @param next the ballot that is to be promised with it; null for none
 */
record CasProposal(
        Cell cell,
        List<CasCall.Applied<?>> operations,
        boolean isInOneTrip,
        @Nullable Version next) {}
