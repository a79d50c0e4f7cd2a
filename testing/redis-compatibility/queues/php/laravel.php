<?php
require 'Illuminate/autoload.php';
require __DIR__ . '/driver.php';

use Illuminate\Contracts\Debug\ExceptionHandler;
use Illuminate\Queue\WorkerOptions;

class Job implements Illuminate\Contracts\Queue\ShouldQueue
{
    public function __construct(public string $id)
    {
    }

    public function handle(): void
    {
        perform($this->id);
    }
}

$server = ['host' => '127.0.0.1', 'port' => getenv('PORTS')];
$app = new Illuminate\Foundation\Application(getcwd());
$app->instance('env', 'production');
$app->instance('config', new Illuminate\Config\Repository([
    // As in a new Laravel application, the cache is in database 1.
    'database' => ['redis' => ['client' => 'phpredis', 'default' => $server, 'cache' => $server + ['database' => 1]]],
    'cache' => ['default' => 'redis', 'stores' => ['redis' => ['driver' => 'redis', 'connection' => 'cache']]],
    'queue' => ['default' => 'redis', 'connections' => ['redis' => [
        'driver' => 'redis', 'queue' => 'default', 'retry_after' => (int) getenv('LEASE_SECONDS'), 'block_for' => 1,
    ]]],
    'logging' => ['default' => 'stderr', 'channels' => ['stderr' => ['driver' => 'errorlog']]],
]));
$app->singleton(ExceptionHandler::class, Illuminate\Foundation\Exceptions\Handler::class);
Illuminate\Support\Facades\Facade::setFacadeApplication($app);
foreach (['Bus', 'Cache', 'Queue', 'Redis'] as $component) {
    $app->register("Illuminate\\$component\\{$component}ServiceProvider");
}
[$queue, $cache] = [$app['queue'], $app['cache']];

switch ($argv[1]) {
    case 'produce':
        produce(fn ($id, $delay) => $delay ? $queue->later($delay, new Job($id)) : $queue->push(new Job($id)));
        break;
    case 'work':
        exit($app['queue.worker']->daemon('redis', 'default', new WorkerOptions(sleep: 0, maxTries: 3)));
    case 'tags':
    case 'cache':
        checkTags(
            fn ($key, $tag) => $cache->tags($tag)->put($key, 'value', 3600),
            fn ($key, $tag) => $cache->tags($tag)->has($key),
            fn ($tag) => $cache->tags($tag)->flush(),
        );
        if ($argv[1] === 'tags') {
            break;
        }
        check($app['redis']->funnel('funnel')->limit(3)->then(fn () => true), 'a funnel admits a caller');
        $queue->pushOn('idle', new Job('idle'));
        $cache->flush();
        check(!$cache->tags('blue')->has('blue1'), 'clearing the cache removes its items');
        check($queue->size('idle') === 1, 'clearing the cache keeps the queues');
}
