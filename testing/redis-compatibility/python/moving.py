#!/usr/bin/python3
"""The Python libraries of MovingLibraries. Usage: moving.py PORT VISIT"""

import sys

import celery
import redis
from django.conf import settings
from django.core.cache import cache

url, visit = f"redis://127.0.0.1:{sys.argv[1]}/0", int(sys.argv[2])
settings.configure(CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": url}})
lock = redis.from_url(url).lock("python-lock", timeout=3600)
results = celery.Celery(backend=url).backend

cache.add("visits", 0, 3600)
assert cache.incr("visits") == visit + 1
if visit > 0:
    assert cache.get("last") == results.get_result(f"task{visit - 1}") == {"visit": visit - 1}
    lock.do_release(f"holder{visit - 1}")
cache.set("last", {"visit": visit}, 3600)
results.mark_as_done(f"task{visit}", {"visit": visit})
assert lock.acquire(blocking=False, token=f"holder{visit}")
print("PASSED")
