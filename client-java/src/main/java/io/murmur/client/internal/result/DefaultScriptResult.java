package io.murmur.client.internal.result;

import io.murmur.client.Codec;
import io.murmur.client.ScriptResult;
import io.murmur.model.NameFormat;
import io.murmur.protocol.wire.ScriptValue;
import java.util.List;

/** Implements {@link ScriptResult}. */
public final class DefaultScriptResult implements ScriptResult {

    private final ScriptValue value;

    public DefaultScriptResult(ScriptValue value) {
        this.value = value;
    }

    @Override
    public boolean isNil() {
        return value instanceof ScriptValue.Nil;
    }

    @Override
    public long asLong() {
        try {
            return Long.parseLong(asString());
        } catch (IllegalArgumentException e) {
            throw mismatch("an integer");
        }
    }

    @Override
    public <T> T as(Codec<T> codec) {
        return switch (value) {
            case ScriptValue.Bytes(byte[] bytes) -> codec.decode(bytes.clone());
            case ScriptValue.Int(long number) -> codec.decode(Codec.decimal().encode(number));
            case ScriptValue.Nil _, ScriptValue.Items _ -> throw mismatch("a string or an integer");
        };
    }

    @Override
    public List<ScriptResult> asList() {
        if (value instanceof ScriptValue.Items(List<ScriptValue> items)) {
            return items.stream().<ScriptResult>map(DefaultScriptResult::new).toList();
        }
        throw mismatch("a list");
    }

    private IllegalStateException mismatch(String expected) {
        String type = switch (value) {
            case ScriptValue.Nil _ -> "nil";
            case ScriptValue.Int _ -> "an integer";
            case ScriptValue.Bytes _ -> "a string";
            case ScriptValue.Items _ -> "a list";
        };
        return new IllegalStateException("the script has returned " + type + ", not " + expected);
    }

    @Override
    public String toString() {
        return switch (value) {
            case ScriptValue.Nil _ -> "nil";
            case ScriptValue.Int(long number) -> Long.toString(number);
            case ScriptValue.Bytes(byte[] bytes) -> NameFormat.quote(bytes);
            case ScriptValue.Items _ -> asList().toString();
        };
    }
}
