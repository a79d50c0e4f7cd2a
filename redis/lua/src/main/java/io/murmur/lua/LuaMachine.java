package io.murmur.lua;

import io.murmur.lua.generated.LuaModule;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import run.endive.runtime.ExportFunction;
import run.endive.runtime.HostFunction;
import run.endive.runtime.ImportValues;
import run.endive.runtime.Instance;
import run.endive.runtime.Memory;
import run.endive.runtime.WasmFunctionHandle;
import run.endive.wasm.WasmEngineException;
import run.endive.wasm.WasmModule;
import run.endive.wasm.types.FunctionImport;
import run.endive.wasm.types.FunctionType;
import run.endive.wasm.types.MemoryLimits;

/**
 * Lua 5.1 with its libraries {@code string}, {@code table}, {@code math}, {@code cjson}, {@code cmsgpack}, {@code struct} and {@code bit}, as
 * Valkey has them. Scripts reach nothing but the functions that they are given, have {@value #MAX_PAGES} pages of 64 KiB of memory at most, and end
 * when their time is over.
 *
 * <p>It is used as Lua's C library is (Lua 5.1 Reference Manual, section 3): values are pushed on a stack and read from there by their place, 1 is
 * the first one and -1 the last. For one thread at a time.
 */
public final class LuaMachine {

    /** Function of the host that scripts can call. */
    @FunctionalInterface
    public interface Function {

        /**
         * Called with its arguments as the whole stack.
         *
         * @return how many of the last values on the stack are its results, or {@link #RAISE}
         * @throws LuaException is an error in the script
         */
        int call(LuaMachine lua);
    }

    /** What a value is; in the order of Lua's numbers for them. */
    public enum Type {
        NIL,
        BOOLEAN,
        LIGHT_USERDATA,
        NUMBER,
        STRING,
        TABLE,
        FUNCTION,
        USERDATA,
        THREAD
    }

    /** Place of the table of global names. */
    public static final int GLOBALS = -10002;

    /** Returned by a {@link Function} to raise the last value on the stack as an error. */
    public static final int RAISE = -1;

    private static final int FIRST_PAGES = 17;
    private static final int MAX_PAGES = 1024;

    /** Instructions between two looks at the clock. */
    private static final int TICK = 10_000;

    /** What WASI answers about files that are not open: there are none. */
    private static final long NOT_THERE = 8;

    /** Unwinds what Lua does up to the last protected call. */
    private static final class Unwinding extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private Unwinding() {
            super(null, null, false, false);
        }
    }

    private final Instance instance;
    private final Memory memory;
    private final List<Function> functions = new ArrayList<>();
    private final Unwinding unwinding = new Unwinding();
    private final ExportFunction protectedCall;
    private final ExportFunction toText;
    private final ExportFunction pushText;
    private final ExportFunction allocate;
    private final ExportFunction free;

    /** Where the length of a text is written. */
    private final int length;

    /** The one that runs: scripts may have coroutines. */
    private int state;

    private long startNanos;
    private long mostNanos;
    private boolean isUsable = true;

    /** Starts one, which takes some milliseconds. */
    public LuaMachine() {
        WasmModule module = LuaModule.load();
        this.instance = Instance.builder(module)
                .withMachineFactory(LuaModule::create)
                .withMemoryLimits(new MemoryLimits(FIRST_PAGES, MAX_PAGES))
                .withImportValues(imports(module))
                .build();
        this.memory = instance.memory();
        this.protectedCall = instance.export("protected");
        this.toText = instance.export("lua_tolstring");
        this.pushText = instance.export("lua_pushlstring");
        this.allocate = instance.export("malloc");
        this.free = instance.export("free");
        instance.export("_initialize").apply();
        this.length = (int) allocate.apply(Integer.BYTES)[0];
        this.mostNanos = Long.MAX_VALUE;
        this.state = (int) instance.export("open").apply(TICK)[0];
        if (state == 0) {
            throw new IllegalStateException("Lua cannot start");
        }
    }

    // ---- what Lua calls

    private ImportValues imports(WasmModule module) {
        ImportValues.Builder imports = ImportValues.builder();
        for (int i = 0; i < module.importSection().importCount(); i++) {
            if (module.importSection().getImport(i) instanceof FunctionImport one) {
                FunctionType type = module.typeSection().getType(one.typeIndex());
                imports.addFunction(new HostFunction(one.module(), one.name(), type, host(one.name(), type)));
            }
        }
        return imports.build();
    }

    private WasmFunctionHandle host(String name, FunctionType type) {
        return switch (name) {
            case "throw" ->
                (lua, arguments) -> {
                    throw unwinding;
                };
            case "try" -> this::protect;
            case "function" -> this::callHost;
            case "tick" -> this::tick;
            default -> (lua, arguments) -> type.returns().isEmpty() ? new long[0] : new long[] {NOT_THERE};
        };
    }

    /** Runs what may end with an error: Lua has noted the error before it throws. */
    private long[] protect(Instance lua, long... arguments) {
        try {
            protectedCall.apply(arguments);
        } catch (Unwinding e) {
            // Lua goes on from here.
        }
        return new long[0];
    }

    private long[] callHost(Instance lua, long... arguments) {
        int caller = state;
        state = (int) arguments[0];
        try {
            return new long[] {functions.get((int) arguments[1]).call(this)};
        } catch (LuaException e) {
            push(e.value());
            return new long[] {RAISE};
        } finally {
            state = caller;
        }
    }

    private long[] tick(Instance lua, long... arguments) {
        if (System.nanoTime() - startNanos > mostNanos) {
            isUsable = false;
            throw new ScriptTimeoutException();
        }
        return new long[0];
    }

    // ---- the stack

    private long call(String name, long... arguments) {
        long[] all = new long[arguments.length + 1];
        all[0] = state;
        System.arraycopy(arguments, 0, all, 1, arguments.length);
        long[] results = instance.export(name).apply(all);
        return results == null || results.length == 0 ? 0 : results[0];
    }

    /** Returns how many values there are. */
    public int size() {
        return (int) call("lua_gettop");
    }

    /** Leaves so many values, those pushed first. */
    public void keep(int values) {
        call("lua_settop", values);
    }

    /** Takes so many of the last values away. */
    public void pop(int values) {
        keep(-values - 1);
    }

    public Type type(int place) {
        return Type.values()[(int) call("lua_type", place)];
    }

    /** Returns the number there; 0 when it is none. */
    public double number(int place) {
        return Double.longBitsToDouble(call("lua_tonumber", place));
    }

    /** Returns whether it is anything but nil and false. */
    public boolean isTrue(int place) {
        return call("lua_toboolean", place) != 0;
    }

    /** Returns the text there, or that of a number, which becomes one; null when it is neither. */
    public byte @Nullable [] text(int place) {
        int text = (int) toText.apply(state, place, length)[0];
        return text == 0 ? null : memory.readBytes(text, memory.readInt(length));
    }

    public void pushNil() {
        call("lua_pushnil");
    }

    public void push(boolean value) {
        call("lua_pushboolean", value ? 1 : 0);
    }

    public void push(double value) {
        call("lua_pushnumber", Double.doubleToRawLongBits(value));
    }

    /** @throws LuaException when there is no memory for it */
    public void push(byte[] text) {
        int copy = copy(text);
        pushText.apply(state, copy, text.length);
        free.apply(copy);
    }

    public void push(String text) {
        push(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Pushes a function that calls the host. */
    public void push(Function function) {
        functions.add(function);
        call("push_function", functions.size() - 1);
    }

    private int copy(byte[] bytes) {
        int copy = (int) allocate.apply(bytes.length + 1)[0];
        if (copy == 0) {
            throw new LuaException("not enough memory");
        }
        memory.write(copy, bytes, 0, bytes.length);
        memory.writeByte(copy + bytes.length, (byte) 0);
        return copy;
    }

    // ---- tables

    /** Pushes a table with room for so many values at 1 and on. */
    public void pushTable(int values) {
        call("lua_createtable", values, 0);
    }

    /** Returns how many values a table has at 1 and on. */
    public int length(int table) {
        return (int) call("lua_objlen", table);
    }

    /** Pushes a table's value at a whole number. */
    public void get(int table, int index) {
        call("lua_rawgeti", table, index);
    }

    /** Takes the last value away and puts it into a table. */
    public void set(int table, int index) {
        call("lua_rawseti", table, index);
    }

    /** Pushes a table's value at the last value, in place of that. */
    public void get(int table) {
        call("lua_rawget", table);
    }

    /** Takes the last two values away and puts them into a table: the name, and its value. */
    public void set(int table) {
        call("lua_rawset", table);
    }

    /** Pushes a table's value of a name. */
    public void get(int table, String name) {
        push(name);
        get(table < 0 && table > GLOBALS ? table - 1 : table);
    }

    /** Takes the last value away and puts it into a table under a name. */
    public void set(int table, String name) {
        push(name);
        call("lua_insert", -2);
        set(table < 0 && table > GLOBALS ? table - 1 : table);
    }

    /**
     * Takes the last value away and pushes the next name of a table and its value.
     *
     * @return false when there is none, and nothing was pushed
     */
    public boolean next(int table) {
        return call("lua_next", table) != 0;
    }

    /** Has scripts change a table no more, or again. The host must ask as well. */
    public void protect(int table, boolean isProtected) {
        call("lua_enablereadonlytable", table, isProtected ? 1 : 0);
    }

    // ---- running

    /**
     * Pushes the function that a source text is.
     *
     * @param name stands before the line in errors
     * @throws LuaException when it is no Lua, or is nested too deeply; see {@link #isUsable}
     */
    public void load(byte[] source, String name) {
        int text = copy(source);
        int title = copy(name.getBytes(StandardCharsets.UTF_8));
        try {
            run("luaL_loadbuffer", text, source.length, title);
        } finally {
            if (isUsable) {
                free.apply(text);
                free.apply(title);
            }
        }
    }

    /**
     * Calls the function below so many arguments, and leaves so many results in place of all of them.
     *
     * @param nanos that it may take
     * @throws LuaException when it ends with an error; see {@link #isUsable}
     * @throws ScriptTimeoutException when it takes longer; then this machine is not to be used any more
     */
    public void call(int arguments, int results, long nanos) {
        call(arguments, results, 0, nanos);
    }

    /**
     * Calls a function as {@link #call(int, int, long)} does, with an error handler as in {@code lua_pcall}.
     *
     * @param handler the stack index of the handler, or 0 for none
     */
    public void call(int arguments, int results, int handler, long nanos) {
        startNanos = System.nanoTime();
        mostNanos = nanos;
        run("lua_pcall", arguments, results, handler);
    }

    /**
     * Returns whether this machine may be used again. That ends when a script is stopped in the midst of Lua's own code: by its time, or by the end
     * of the thread's stack. Lua allows 200 nested calls through C, and how many of them fit into a stack depends on what the JIT has compiled.
     */
    public boolean isUsable() {
        return isUsable;
    }

    private void run(String name, long... arguments) {
        try {
            check(call(name, arguments));
        } catch (WasmEngineException e) {
            isUsable = false;
            throw new LuaException(
                    e.getCause() instanceof StackOverflowError
                            ? "C stack overflow"
                            : "Lua has failed: " + e.getMessage());
        }
    }

    /** An error that is a table is told by its field {@code err}. */
    private void check(long status) {
        if (status == 0) {
            return;
        }
        boolean isTable = type(-1) == Type.TABLE;
        if (isTable) {
            get(-1, "err");
        }
        byte[] message = text(-1);
        pop(isTable ? 2 : 1);
        throw new LuaException(
                message == null ? "an error without a text" : new String(message, StandardCharsets.UTF_8));
    }

    /** Returns how many bytes the scripts' values take, rubbish included. */
    public int bytes() {
        return (int) call("lua_gc", 3, 0) * 1024;
    }
}
