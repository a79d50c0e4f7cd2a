#!/usr/bin/python3
"""Tests Redis-backed libraries while a server is killed, restarted and paused.
Usage: libraries.py HOST:PORT HOST:PORT HOST:PORT

Each library runs rounds of work that check its guarantees. When all have made progress, the script prints WORKING
and reads the next event for the last server ("killed", "restarted", "thawed"), until standard input closes.
The other servers must stay up, because some clients know only one of them.
Prints PASSED as its last line, or exits with an error.
"""

import logging
import os
import subprocess
import sys
import threading
import time
import traceback
import uuid
from concurrent.futures import ThreadPoolExecutor

import celery
import redis
from redis.sentinel import Sentinel

ROUNDS = 10
# Commands may time out while the servers warm up.
COLD_ROUNDS = 10
MINUTE = 60
TOTAL = 100


def equal(got, expected):
    if got != expected:
        raise AssertionError(f"expected {expected!r}, got {got!r}")


def at_once(calls):
    """Runs the functions concurrently. Assertion failures take precedence over other errors."""
    with ThreadPoolExecutor(len(calls)) as threads:
        errors = [future.exception() for future in [threads.submit(call) for call in calls]]
    errors = [error for error in errors if error]
    if errors:
        raise next((error for error in errors if isinstance(error, AssertionError)), errors[0])


def clients(servers):
    """Returns two standalone clients and one Sentinel client."""
    plain = [redis.Redis(host=host, port=port) for host, port in servers[:2]]
    sentinels = [(host, port + 20000) for host, port in servers]
    return [*plain, Sentinel(sentinels, socket_timeout=2).master_for("mymaster")]


def locks(servers):
    lockers = clients(servers)

    def one_holder(name, number):
        holders = []

        def hold(locker):
            with locker.lock(name, timeout=10, sleep=0.01):
                holders.append(locker)
                equal(len(holders), 1)
                time.sleep(0.001)
                holders.clear()

        at_once([lambda locker=locker: hold(locker) for locker in lockers])

    return one_holder


def transactions(servers):
    banks = clients(servers)

    def nothing_lost(name, number):
        accounts = [f"{{{name}}}:one", f"{{{name}}}:other"]
        banks[0].mset({accounts[0]: TOTAL, accounts[1]: 0})

        def seen(bank):
            [amounts] = bank.pipeline().mget(accounts).execute()
            return [int(amount) for amount in amounts]

        def move(bank):
            def step(pipeline):
                one, other = (int(amount) for amount in pipeline.mget(accounts))
                pipeline.multi()
                pipeline.set(accounts[0], one - 1)
                pipeline.set(accounts[1], other + 1)

            for _ in range(3):
                bank.transaction(step, *accounts)
                equal(sum(seen(bank)), TOTAL)

        at_once([lambda bank=bank: move(bank) for bank in banks])
        equal(seen(banks[number % 2]), [TOTAL - 9, 9])

    return nothing_lost


def django(servers):
    from django.conf import settings
    from django.contrib.sessions.backends.cache import SessionStore
    from django.core.cache import caches

    names = ["default", "other"]
    settings.configure(
        CACHES={
            name: {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": f"redis://{host}:{port}/0"}
            for name, (host, port) in zip(names, servers)
        }
    )

    def cached(name, number):
        writer, reader = (caches[alias] for alias in (names if number % 2 else reversed(names)))
        equal(writer.add(name, {"number": number}, MINUTE), True)
        equal(reader.add(name, "another"), False)
        equal(reader.get(name), {"number": number})
        equal(reader.touch(name, 10 * MINUTE), True)
        assert writer.ttl(name) > MINUTE
        many = {f"{name}:{part}": part for part in range(3)}
        writer.set_many(many)
        equal(reader.incr(f"{name}:1"), 2)
        equal(writer.get_many(many), {**many, f"{name}:1": 2})
        equal(reader.delete_pattern(f"{name}:*", itersize=10_000), 3)
        equal(writer.get_many(many), {})
        session = SessionStore()
        session["user"] = name
        session.save()
        equal(SessionStore(session.session_key)["user"], name)

    return cached


def broker(host, port):
    url = f"redis://{host}:{port}/0"
    return celery.Celery(broker=url, backend=url)


def worker(queue, host, port):
    """Runs a Celery worker until the parent process exits."""
    app = broker(host, port)

    @app.task(name="add")
    def add(one, other):
        return one + other

    def end():
        sys.stdin.read()
        os._exit(0)

    threading.Thread(target=end, daemon=True).start()
    app.worker_main(["--quiet", "worker", "--queues", queue, "--pool", "solo", "--loglevel", "CRITICAL"])


def tasks(servers):
    queue = str(uuid.uuid4())
    host, port = servers[1]
    # Suppress Celery's warning about running as root.
    command = [sys.executable, "-W", "ignore", __file__, "worker", queue, host, str(port)]
    process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL)
    app = broker(*servers[0])

    def wait_for(result):
        try:
            return result.get(timeout=10)
        except celery.exceptions.TimeoutError:
            # After a disconnect, Celery reads the stored results and only then subscribes again. It misses a result
            # that arrives in between, until the next call reads it.
            return result.get(timeout=MINUTE)

    def done(name, number):
        assert process.poll() is None, "the worker has ended"
        results = [app.send_task("add", (number, part), queue=queue) for part in range(3)]
        equal([wait_for(result) for result in results], [number + part for part in range(3)])

    return done


class Library:
    def __init__(self, start, servers):
        self.name = start.__name__
        self.round = start(servers)
        self.rounds = 0
        self.failures = []

    def work(self, state):
        prefix = f"{uuid.uuid4()}:{self.name}"
        number = 0
        while not state.over:
            try:
                self.round(f"{prefix}:{number}", number)
                self.rounds += 1
            except Exception as error:
                may_fail = state.disturbed or self.rounds < COLD_ROUNDS
                if not may_fail or isinstance(error, AssertionError):
                    state.untrue = f"{self.name}, round {number}: {traceback.format_exc()}"
                    return
                self.failures.append(error)
            number += 1


class State:
    disturbed = False
    over = False
    untrue = None


def go_on(libraries, state):
    enough = [max(library.rounds, COLD_ROUNDS) + ROUNDS for library in libraries]
    end = time.monotonic() + MINUTE
    while late := [library for library, least in zip(libraries, enough) if library.rounds < least]:
        if state.untrue:
            sys.exit(state.untrue)
        if time.monotonic() > end:
            sys.exit(f"not within a minute: {[(library.name, library.rounds, library.failures[-1:]) for library in late]}")
        time.sleep(0.02)


def main():
    # Suppress the stack traces of lost connections.
    logging.disable()
    servers = [(host, int(port)) for host, port in (address.split(":") for address in sys.argv[1:])]
    state = State()
    libraries = [Library(start, servers) for start in [locks, transactions, django, tasks]]
    threads = [threading.Thread(target=library.work, args=(state,), daemon=True) for library in libraries]
    for thread in threads:
        thread.start()
    go_on(libraries, state)
    # Faults can start as soon as WORKING is printed.
    state.disturbed = True
    print("WORKING", flush=True)
    for _ in sys.stdin:
        go_on(libraries, state)
        print("WORKING", flush=True)
    state.over = True
    for thread in threads:
        thread.join()
    if state.untrue:
        sys.exit(state.untrue)
    for library in libraries:
        print(f"{library.name} passed: {library.rounds} rounds, {len(library.failures)} failed")
    print("PASSED")


if sys.argv[1] == "worker":
    worker(*sys.argv[2:])
main()
