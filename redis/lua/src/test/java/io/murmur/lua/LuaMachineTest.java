package io.murmur.lua;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LuaMachineTest {

    private static final String NESTED_THROUGH_C = "local function f() return select(2, pcall(f)) .. '' end error(f())";

    private final LuaMachine lua = new LuaMachine();

    private String run(String script) {
        lua.load(script.getBytes(StandardCharsets.UTF_8), "=script");
        lua.call(0, 1);
        String text = new String(Objects.requireNonNullElse(lua.text(-1), new byte[0]), StandardCharsets.UTF_8);
        lua.pop(1);
        return text;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            return 0.1 + 0.2                                   | 0.3
            return 1 / 3                                       | 0.33333333333333
            return 10 / 2                                      | 5
            return string.format('%05.1f', 3.14159)            | 003.1
            return ('a,b'):gsub(',', ';')                      | a;b
            return cjson.encode({1, 'two', {three = 3}})       | [1,"two",{"three":3}]
            return cjson.decode('{"a":[1,2.5]}').a[2]          | 2.5
            return struct.unpack('>I4', struct.pack('>I4', 7)) | 7
            return string.format('%d', 1798796276773)          | 1798796276773
            return string.format('%x', -1)                     | ffffffffffffffff
            return struct.size('L')                            | 8
            return struct.unpack('I8', struct.pack('L', 2^40)) | 1099511627776
            return tonumber('1ffffffff', 16)                   | 8589934591
            return ('abc'):sub(2, 2^53)                        | bc
            return bit.band(255, 12)                           | 12
            return select(2, pcall(unpack, {}, 0, 2147483647)) | too many results to unpack
            return cmsgpack.unpack(cmsgpack.pack({9}))[1]      | 9
            """)
    void librariesBehaveAsInValkey(String script, String expected) {
        assertThat(run(script)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1024, 1025, 70_000})
    void pushedStringsAreIndependent(int length) {
        lua.push("a".repeat(length));
        lua.push("b".repeat(length));

        assertThat(lua.text(-2)).asString(StandardCharsets.UTF_8).isEqualTo("a".repeat(length));
        assertThat(lua.text(-1)).asString(StandardCharsets.UTF_8).isEqualTo("b".repeat(length));
    }

    @Test
    void errorIncludesLineNumber() {
        assertThatThrownBy(() -> run("local a\nreturn a.b"))
                .isInstanceOf(LuaException.class)
                .hasMessage("script:2: attempt to index local 'a' (a nil value)");
        assertThat(run("return select(2, pcall(error, 'mine'))")).isEqualTo("mine");
    }

    @Test
    void hostFunctionErrorsPropagateToScript() {
        lua.push(machine -> {
            double number = machine.number(1);
            if (number < 0) {
                throw new LuaException("below zero");
            }
            machine.push(Math.sqrt(number));
            return 1;
        });
        lua.set(LuaMachine.GLOBALS, "root");

        assertThat(run("return root(81)")).isEqualTo("9");
        assertThat(run("return select(2, pcall(root, -1))")).isEqualTo("below zero");
        assertThat(run("return coroutine.wrap(function() return root(16) end)()"))
                .isEqualTo("4");
        assertThatThrownBy(() -> run("return root(-1)")).hasMessage("below zero");
    }

    @Test
    void interruptAbortsScriptDespitePcall() {
        lua.push(machine -> {
            Thread.currentThread().interrupt();
            return 0;
        });
        lua.set(LuaMachine.GLOBALS, "interrupt");

        Throwable thrown = catchThrowable(() -> run("pcall(interrupt) return 1"));

        assertThat(Thread.interrupted()).isTrue();
        assertThat(thrown).isInstanceOf(LuaException.class);
        assertThat(lua.isUsable()).isFalse();
    }

    @Test
    void recoversFromOutOfMemoryError() {
        assertThatThrownBy(() -> run("local s = 'x' while true do s = s .. s end"))
                .hasMessage("not enough memory");
        assertThatThrownBy(() -> run("local t = {} while true do t[#t + 1] = {} end"))
                .hasMessage("not enough memory");
        assertThat(run("return 1")).isEqualTo("1");
    }

    @Test
    void recoversFromInfiniteRecursion() throws Exception {
        assertThatThrownBy(() -> run("local function f() return 1 + f() end return f()"))
                .hasMessageContaining("stack overflow");
        assertThat(failureWithStack(64 << 20, NESTED_THROUGH_C))
                .isInstanceOf(LuaException.class)
                .hasMessageContaining("C stack overflow");
        assertThat(lua.isUsable()).isTrue();
        assertThat(run("return 1")).isEqualTo("1");
    }

    @Test
    void reportsJavaStackOverflowAsLuaError() throws Exception {
        // Load the classes first, on a thread with enough stack space.
        run("return select(2, pcall(error, 'text'))");

        assertThat(failureWithStack(160 << 10, NESTED_THROUGH_C))
                .isInstanceOf(LuaException.class)
                .hasMessage("C stack overflow");
        assertThat(lua.isUsable()).isFalse();
    }

    private Throwable failureWithStack(int bytes, String script) throws Exception {
        FutureTask<Throwable> failure = new FutureTask<>(() -> catchThrowable(() -> run(script)));
        new Thread(null, failure, "script", bytes).start();
        return failure.get();
    }
}
