<?php
// The part of the driver protocol (see ../run) that the PHP drivers share.

function record(string $event, string $id): void
{
    file_put_contents('events', "$event $id\n", FILE_APPEND);
}

function perform(string $id): void
{
    record('started', $id);
    if (file_exists("$id.fail")) {
        unlink("$id.fail");
        throw new RuntimeException('planned failure');
    }
    while (file_exists("$id.hold")) {
        usleep(20_000);
    }
    record('done', $id);
}

function produce(callable $enqueue): void
{
    while ($line = fgets(STDIN)) {
        $ids = explode(' ', trim($line));
        $delaySeconds = (int) array_shift($ids);
        foreach ($ids as $id) {
            $enqueue($id, $delaySeconds);
            record('enqueued', $id);
        }
    }
}

function check(bool $condition, string $description): void
{
    if (!$condition) {
        throw new LogicException("check failed: $description");
    }
}

/** Stores 100 items under each of two tags, and checks that invalidating one tag removes exactly its items. */
function checkTags(callable $put, callable $has, callable $invalidate): void
{
    $keys = fn ($tag) => array_map(fn ($number) => "$tag$number", range(1, 100));
    $count = fn ($tag) => count(array_filter($keys($tag), fn ($key) => $has($key, $tag)));
    if (file_exists('tagged')) {
        check($count('blue') === 100, 'the items of the previous run remain');
        $invalidate('blue');
        check($count('blue') === 0, 'the items of the previous run have their tag');
    }
    touch('tagged');
    foreach (['red', 'blue'] as $tag) {
        array_map(fn ($key) => $put($key, $tag), $keys($tag));
        check($count($tag) === 100, 'all items are stored');
    }
    $invalidate('red');
    check($count('red') === 0, 'the items of the invalidated tag are gone');
    check($count('blue') === 100, 'the other items remain');
}
