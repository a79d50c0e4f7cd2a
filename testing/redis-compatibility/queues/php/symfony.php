<?php
foreach (['Cache', 'DependencyInjection', 'EventDispatcher', 'Messenger', 'Messenger/Bridge/Redis'] as $component) {
    require_once "Symfony/Component/$component/autoload.php";
}
require __DIR__ . '/driver.php';

use Symfony\Component\Cache\Adapter\RedisTagAwareAdapter;
use Symfony\Component\DependencyInjection\ServiceLocator;
use Symfony\Component\EventDispatcher\EventDispatcher;
use Symfony\Component\Messenger;
use Symfony\Component\Messenger\Bridge\Redis\Transport\{Connection, RedisTransport};

class Job
{
    public function __construct(public string $id)
    {
    }
}

$dsn = 'redis://127.0.0.1:' . getenv('PORTS');
// Each worker has its own consumer name, so it has to claim the message of a killed worker.
$transport = new RedisTransport(Connection::fromDsn("$dsn/messages/symfony/" . getmypid(), [
    'delete_after_ack' => true, 'redeliver_timeout' => (int) getenv('LEASE_SECONDS'), 'claim_interval' => 500,
]));

switch ($argv[1]) {
    case 'produce':
        produce(fn ($id, $delay) => $transport->send(
            new Messenger\Envelope(new Job($id), [new Messenger\Stamp\DelayStamp(1000 * $delay)]),
        ));
        break;
    case 'work':
        $handlers = new Messenger\Handler\HandlersLocator([Job::class => [fn (Job $job) => perform($job->id)]]);
        $bus = new Messenger\MessageBus([new Messenger\Middleware\HandleMessageMiddleware($handlers)]);
        $events = new EventDispatcher();
        $events->addSubscriber(new Messenger\EventListener\DispatchPcntlSignalListener());
        $events->addSubscriber(new Messenger\EventListener\StopWorkerOnSigtermSignalListener());
        $events->addSubscriber(new Messenger\EventListener\SendFailedMessageForRetryListener(
            new ServiceLocator(['redis' => fn () => $transport]),
            new ServiceLocator(['redis' => fn () => new Messenger\Retry\MultiplierRetryStrategy(2, 100)]),
        ));
        (new Messenger\Worker(['redis' => $transport], $bus, $events))->run(['sleep' => 200_000]);
        break;
    case 'tags':
    case 'cache':
        $cache = new RedisTagAwareAdapter(RedisTagAwareAdapter::createConnection($dsn), 'symfony');
        checkTags(
            fn ($key, $tag) => $cache->save($cache->getItem($key)->set('value')->tag($tag)),
            fn ($key) => $cache->hasItem($key),
            fn ($tag) => $cache->invalidateTags([$tag]),
        );
}
