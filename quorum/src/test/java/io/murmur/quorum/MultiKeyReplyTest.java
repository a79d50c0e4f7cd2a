package io.murmur.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.InvariantError;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.spi.timing.WaitRecorder;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MultiKeyReplyTest {

    @Test
    void secondResultOfKeyFailsCheckInsteadOfCompletingTheRequest() {
        List<Result> results = new ArrayList<>();
        var first = new MultiKeyReply(2, 100, WaitRecorder.NONE, results::addAll).entry(0);
        first.complete(Failed.REPLY_FULL, null);

        assertThatThrownBy(() -> first.complete(Failed.REPLY_FULL, null)).isInstanceOf(InvariantError.class);
        assertThat(results).isEmpty();
    }
}
