package io.murmur.node.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageName;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class TransferRequestTest {

    @Test
    void carriesPageOfMaximumSize() {
        Key key = Key.of("cache", "key");
        Page page = new Page(new PageName(new CollectionId(1, 2, 3), 4, 5), new byte[Limits.VALUE_CEILING_BYTES]);
        byte[] body = TransferRequest.encodePages(List.of(page));

        TransferRequest.Encoded encoded = new TransferRequest(TransferRequest.TransferStep.WRITE, key, body).encode();

        assertThat(encoded.value().length).isEqualTo(Limits.VALUE_CEILING_BYTES);
        assertThat(TransferRequest.isKey(encoded.key())).isTrue();
        TransferRequest decoded = TransferRequest.decode(encoded);
        assertThat(decoded.key()).isEqualTo(key);
        assertThat(Arrays.mismatch(decoded.body(), body)).isEqualTo(-1);
    }
}
