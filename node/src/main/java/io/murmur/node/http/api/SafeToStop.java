package io.murmur.node.http.api;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The response of {@code /cluster/safe-to-stop}. */
public record SafeToStop(List<Verdict> nodes) {

    /** Whether a node may be stopped, and otherwise why not. */
    public record Verdict(
            String name,
            String id,
            boolean safe,
            @JsonSetter(nulls = Nulls.SET) @Nullable String reason) {}
}
