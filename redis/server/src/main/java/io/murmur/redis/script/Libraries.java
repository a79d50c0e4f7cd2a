package io.murmur.redis.script;

import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.redis.resp.CommandRefusal;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** All libraries of a cluster, as one value. Immutable. No two functions have names that differ in their case alone. */
final class Libraries {

    /** None, as long as none was ever loaded. */
    static final Libraries NONE = new Libraries(0, List.of());

    private static final int MOST = Integer.MAX_VALUE;

    private final long edition;
    private final Map<String, LuaLibrary> byName = new TreeMap<>();

    /** By their names in small letters. */
    private final Map<String, LuaScript> functions = new HashMap<>();

    private Libraries(long edition, Collection<LuaLibrary> libraries) {
        this.edition = edition;
        for (LuaLibrary library : libraries) {
            byName.put(library.name(), library);
            for (LuaFunction function : library.functions()) {
                if (functions.putIfAbsent(function.name().toLowerCase(Locale.ROOT), library.script(function)) != null) {
                    throw new CommandRefusal("ERR Function " + function.name() + " already exists");
                }
            }
        }
    }

    /** Returns a number that is greater than that of all that were there before. */
    long edition() {
        return edition;
    }

    /** Returns them by name. */
    Collection<LuaLibrary> all() {
        return Collections.unmodifiableCollection(byName.values());
    }

    boolean has(String library) {
        return byName.containsKey(library);
    }

    /** Returns what runs to call a function, by its name in any case; null when there is none. */
    @Nullable
    LuaScript function(String name) {
        return functions.get(name.toLowerCase(Locale.ROOT));
    }

    int functionCount() {
        return functions.size();
    }

    // ---- changes: each returns the same object when there is nothing to change

    /**
     * Adds a library, or puts it in the place of that of its name.
     *
     * @throws CommandRefusal when another one has a function of the same name
     */
    Libraries with(LuaLibrary library) {
        LuaLibrary former = byName.get(library.name());
        if (former != null && former.sha1().equals(library.sha1())) {
            return this;
        }
        List<LuaLibrary> next = new ArrayList<>(without(library.name()).all());
        next.add(library);
        return new Libraries(edition, next);
    }

    Libraries without(String library) {
        return has(library)
                ? new Libraries(
                        edition,
                        byName.values().stream()
                                .filter(one -> !one.name().equals(library))
                                .toList())
                : this;
    }

    Libraries withoutAll() {
        return byName.isEmpty() ? this : new Libraries(edition, List.of());
    }

    /** Returns the same libraries as those that follow others. */
    Libraries following(Libraries former, long wallMillis) {
        return new Libraries(Math.max(former.edition + 1, wallMillis), byName.values());
    }

    // ---- as bytes

    byte[] toBytes() {
        WireWriter out = new WireWriter();
        out.writeLong(edition);
        out.writeCount(byName.size(), MOST);
        for (LuaLibrary library : byName.values()) {
            out.writeText(library.name(), MOST);
            out.writeText(library.sha1(), MOST);
            out.writeBytes(library.text(), MOST);
            out.writeCount(library.functions().size(), MOST);
            for (LuaFunction function : library.functions()) {
                out.writeText(function.name(), MOST);
                String description = function.description();
                out.writeByte(description == null ? 0 : 1);
                if (description != null) {
                    out.writeText(description, MOST);
                }
                int flags = 0;
                for (ScriptFlag flag : function.flags()) {
                    flags |= flag.bit();
                }
                out.writeByte(flags);
            }
        }
        return out.toByteArray();
    }

    /**
     * Returns those that are written so.
     *
     * @param bytes null when none was ever loaded
     * @param known returned when it is the same edition
     */
    static Libraries of(byte @Nullable [] bytes, Libraries known) {
        if (bytes == null) {
            return NONE;
        }
        WireReader in = new WireReader(bytes);
        long edition = in.readLong();
        if (edition == known.edition) {
            return known;
        }
        List<LuaLibrary> libraries = new ArrayList<>();
        for (int i = in.readCount(MOST); i > 0; i--) {
            String name = in.readText(MOST);
            String sha1 = in.readText(MOST);
            byte[] text = in.readBytes(MOST);
            List<LuaFunction> functions = new ArrayList<>();
            for (int j = in.readCount(MOST); j > 0; j--) {
                functions.add(new LuaFunction(
                        in.readText(MOST), in.readBoolean() ? in.readText(MOST) : null, flags(in.readByte())));
            }
            libraries.add(new LuaLibrary(name, sha1, text, functions));
        }
        return new Libraries(edition, libraries);
    }

    private static Set<ScriptFlag> flags(int bits) {
        Set<ScriptFlag> flags = EnumSet.noneOf(ScriptFlag.class);
        for (ScriptFlag flag : ScriptFlag.values()) {
            if ((bits & flag.bit()) != 0) {
                flags.add(flag);
            }
        }
        return flags;
    }
}
