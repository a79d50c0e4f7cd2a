package io.murmur.redis.script;

import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.redis.resp.CommandException;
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

/** An immutable snapshot of the cluster's function libraries. Function names are unique, ignoring case. */
public final class Libraries {

    /** The initial state, before any library has been loaded. */
    static final Libraries NONE = new Libraries(0, List.of());

    private static final int NO_LIMIT = Integer.MAX_VALUE;

    private final long version;
    private final Map<String, LuaLibrary> byName = new TreeMap<>();

    /** The functions by lower-case name. */
    private final Map<String, LuaScript> functions = new HashMap<>();

    private Libraries(long version, Collection<LuaLibrary> libraries) {
        this.version = version;
        for (LuaLibrary library : libraries) {
            byName.put(library.name(), library);
            for (LuaFunction function : library.functions()) {
                if (functions.putIfAbsent(function.name().toLowerCase(Locale.ROOT), library.script(function)) != null) {
                    throw new CommandException("ERR Function " + function.name() + " already exists");
                }
            }
        }
    }

    /** Returns the version number, which increases with every stored change. */
    long version() {
        return version;
    }

    /** Returns the libraries, sorted by name. */
    Collection<LuaLibrary> all() {
        return Collections.unmodifiableCollection(byName.values());
    }

    boolean has(String library) {
        return byName.containsKey(library);
    }

    /** Returns whether a library with the same name and code is loaded. */
    boolean hasIdentical(LuaLibrary library) {
        LuaLibrary loaded = byName.get(library.name());
        return loaded != null && loaded.sha1().equals(library.sha1());
    }

    /** Looks up a function by name, ignoring case. Returns null if there is none. */
    @Nullable
    LuaScript function(String name) {
        return functions.get(name.toLowerCase(Locale.ROOT));
    }

    int functionCount() {
        return functions.size();
    }

    // ---- updates: each returns this instance if nothing changes

    /**
     * Returns a copy with a library added or replaced.
     *
     * @throws CommandException if another library has a function with the same name
     */
    Libraries with(LuaLibrary library) {
        if (hasIdentical(library)) {
            return this;
        }
        List<LuaLibrary> next = new ArrayList<>(without(library.name()).all());
        next.add(library);
        return new Libraries(version, next);
    }

    Libraries without(String library) {
        return has(library)
                ? new Libraries(
                        version,
                        byName.values().stream()
                                .filter(candidate -> !candidate.name().equals(library))
                                .toList())
                : this;
    }

    Libraries withoutAll() {
        return byName.isEmpty() ? this : new Libraries(version, List.of());
    }

    /** Returns a copy whose version is higher than that of the previous snapshot. */
    Libraries withVersionAfter(Libraries previous, long wallMillis) {
        return new Libraries(Math.max(previous.version + 1, wallMillis), byName.values());
    }

    // ---- serialization

    byte[] toBytes() {
        WireWriter out = new WireWriter();
        out.writeLong(version);
        out.writeCount(byName.size(), NO_LIMIT);
        for (LuaLibrary library : byName.values()) {
            out.writeText(library.name(), NO_LIMIT);
            out.writeText(library.sha1(), NO_LIMIT);
            out.writeBytes(library.text(), NO_LIMIT);
            out.writeCount(library.functions().size(), NO_LIMIT);
            for (LuaFunction function : library.functions()) {
                out.writeText(function.name(), NO_LIMIT);
                String description = function.description();
                out.writeByte(description == null ? 0 : 1);
                if (description != null) {
                    out.writeText(description, NO_LIMIT);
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
     * Deserializes a snapshot.
     *
     * @param bytes null if no library has ever been loaded
     * @param cached a cached snapshot, which is returned if its version matches
     */
    static Libraries of(byte @Nullable [] bytes, Libraries cached) {
        if (bytes == null) {
            return NONE;
        }
        WireReader in = new WireReader(bytes);
        long version = in.readLong();
        if (version == cached.version) {
            return cached;
        }
        List<LuaLibrary> libraries = new ArrayList<>();
        for (int i = in.readCount(NO_LIMIT); i > 0; i--) {
            String name = in.readText(NO_LIMIT);
            String sha1 = in.readText(NO_LIMIT);
            byte[] text = in.readBytes(NO_LIMIT);
            List<LuaFunction> functions = new ArrayList<>();
            for (int j = in.readCount(NO_LIMIT); j > 0; j--) {
                functions.add(new LuaFunction(
                        in.readText(NO_LIMIT), in.readBoolean() ? in.readText(NO_LIMIT) : null, flags(in.readByte())));
            }
            libraries.add(new LuaLibrary(name, sha1, text, functions));
        }
        return new Libraries(version, libraries);
    }

    /** Returns the source code of each library in the stored value of {@link io.murmur.model.ring.Caches#FUNCTIONS}. */
    public static List<byte[]> sourcesOf(byte[] stored) {
        return of(stored, NONE).all().stream().map(LuaLibrary::code).toList();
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
