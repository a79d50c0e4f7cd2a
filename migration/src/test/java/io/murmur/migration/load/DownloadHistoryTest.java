package io.murmur.migration.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.PageName;
import java.util.List;
import org.junit.jupiter.api.Test;

class DownloadHistoryTest {
    private static final CollectionId ID = new CollectionId(0, 1, 2);

    private final DownloadHistory history = new DownloadHistory(2);

    private static PageName page(long number) {
        return new PageName(ID, number, 0);
    }

    @Test
    void pagesOfAnotherRegionAreNewDespiteTheirNumbers() {
        List<PageName> downloaded = List.of(page(2), page(4), page(6), page(10));
        downloaded.forEach(history::add);
        history.completeBelow(ID, 12);

        assertThat(downloaded).allMatch(history::contains);
        assertThat(List.of(new PageName(ID, 6, 1), page(8), page(12))).noneMatch(history::contains);

        history.clear();
        assertThat(downloaded).noneMatch(history::contains);
    }

    @Test
    void interruptedDownloadDoesNotCoverLowerNumbers() {
        List.of(page(4), page(6), page(8)).forEach(history::add);

        assertThat(history.contains(page(2))).isFalse();
    }
}
