package io.murmur.datatypes.operation;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.MemberSet;
import io.murmur.datatypes.collection.ScanPage;
import io.murmur.protocol.ClientReply.Elements;
import java.util.List;
import java.util.SplittableRandom;

/** Applies the operations of a set view. */
final class SetOperations {
    private SetOperations() {}

    static Elements apply(MemberSet set, Arguments arguments) {
        List<BinaryString> members = arguments.names();
        if (arguments.type().isWrite()) {
            set.prefetchForChange(members);
        }
        return switch (arguments.type()) {
            case SET_SIZE -> Elements.of(set.size());
            case SET_CONTAINS -> Elements.of(set.contains(arguments.name()) ? 1 : 0);
            case SET_SCAN -> {
                ScanPage<BinaryString> page = arguments.scan(set);
                yield Elements.of(page.cursor(), Arguments.named(page.elements()));
            }
            case SET_ADD -> Arguments.countSuccesses(members, set::add);
            case SET_REMOVE -> Arguments.countSuccesses(members, set::remove);
            case SET_SELECT -> {
                set.prefetchNames(members);
                yield Elements.of(
                        Arguments.named(members.stream().filter(set::contains).toList()));
            }
            case SET_COMBINE, SET_STORE ->
                throw new InvalidOperationException(arguments.type() + " cannot be a step of a transaction");
            case SET_RANDOM -> Elements.of(Arguments.named(random(set, arguments)));
            case SET_POP -> {
                List<BinaryString> chosen = random(set, arguments);
                set.removeAll(chosen);
                yield Elements.of(Arguments.named(chosen));
            }
            default -> throw new IllegalArgumentException("not a set operation: " + arguments.type());
        };
    }

    /**
     * Selects random members with the client's seed, so that each run selects the members whose pages the previous run
     * has requested.
     */
    private static List<BinaryString> random(MemberSet set, Arguments arguments) {
        return set.random(arguments.count(), true, new SplittableRandom(arguments.parameter(1)));
    }
}
