package io.murmur.datatypes.operation;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.MemberSet;
import io.murmur.datatypes.collection.ScanPage;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ViewElement;
import java.util.List;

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
                ScanPage<BinaryString> page = set.scan(arguments.parameter(1), arguments.count());
                yield Elements.of(
                        page.cursor(),
                        page.elements().stream()
                                .map(member -> ViewElement.named(member.bytes()))
                                .toList());
            }
            case SET_ADD -> Arguments.countSuccesses(members, set::add);
            case SET_REMOVE -> Arguments.countSuccesses(members, set::remove);
            default -> throw new IllegalArgumentException("not a set operation: " + arguments.type());
        };
    }
}
