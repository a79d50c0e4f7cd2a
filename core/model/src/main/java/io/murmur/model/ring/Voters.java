package io.murmur.model.ring;

import io.murmur.model.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Chooses the members that vote on the next ring: an odd number up to {@link #MAX_VOTERS}, spread evenly over the
 * zones. Existing voters are preferred.
 */
public final class Voters {

    /** Seven voters tolerate three failures. More would only make each decision more expensive. */
    public static final int MAX_VOTERS = 7;

    private Voters() {}

    /**
     * Returns the next voters, sorted by id.
     *
     * @param previous the current voters; any that are no longer members are ignored
     * @param members the members in any order
     */
    public static List<NodeId> of(Collection<NodeId> previous, Collection<Member> members) {
        Map<String, List<Member>> zones = new TreeMap<>();
        for (Member member : members) {
            zones.computeIfAbsent(member.region() + "/" + member.zone(), name -> new ArrayList<>())
                    .add(member);
        }
        Comparator<Member> order = Comparator.comparing((Member member) -> !previous.contains(member.id()))
                .thenComparing(Member::id);
        zones.values().forEach(zone -> zone.sort(order));
        // Pick from the zones round-robin, preferring current voters within each round.
        int wanted = Math.min(MAX_VOTERS, members.size());
        wanted -= wanted % 2 == 0 && wanted > 0 ? 1 : 0;
        List<NodeId> chosen = new ArrayList<>();
        for (int round = 0; chosen.size() < wanted; round++) {
            int index = round;
            zones.values().stream()
                    .filter(zone -> zone.size() > index)
                    .map(zone -> zone.get(index))
                    .sorted(order)
                    .limit(wanted - chosen.size())
                    .forEach(member -> chosen.add(member.id()));
        }
        chosen.sort(Comparator.naturalOrder());
        return List.copyOf(chosen);
    }
}
