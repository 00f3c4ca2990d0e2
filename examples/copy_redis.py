"""Copies the strings of a Redis server to the Redis port of Ratis KV, with their TTLs.

    python3 copy_redis.py redis://127.0.0.1:6379 redis://127.0.0.1:7301

It copies all databases, unless the first URL names one. It overwrites no key, and prints every key
that it cannot copy. See docs/migration.md.
"""

import sys
from collections.abc import Iterator
from typing import Any

import redis

PAGE_KEYS = 100  # Lower this if large values make the Redis port close the connection.
if len(sys.argv) != 3:
    sys.exit(f"usage: {sys.argv[0]} REDIS_URL RATIS_KV_URL")
source_url, target_url = sys.argv[1:]
counts = {"copied": 0, "already there": 0, "not copied": 0}


def connect(url: str, database: int = 0) -> redis.Redis:
    options = {**redis.connection.parse_url(url), "db": database, "socket_timeout": 60}
    return redis.Redis(connection_pool=redis.ConnectionPool(**options))


def read(server: redis.Redis, keys: list[bytes]) -> Iterator[tuple[bytes, Any, int]]:
    """Returns each key's type, value and TTL. The TTL is -1 if the key never expires."""
    reads = server.pipeline(transaction=False)
    for key in keys:
        reads.type(key).get(key).pttl(key)
    replies = reads.execute(raise_on_error=False)
    for reply in replies:
        if isinstance(reply, Exception) and "WRONGTYPE" not in str(reply):
            raise reply
    return zip(replies[0::3], replies[1::3], replies[2::3])


def report(database: str, key: bytes, reason: object) -> None:
    counts["not copied"] += 1
    print(f"not copied: {database} {key!r}: {reason}")


def copy(source: redis.Redis, target: redis.Redis, database: str, keys: list[bytes]) -> None:
    prefix = b"" if database == "db0" else f"{database}:".encode()
    writes, sent, existing = target.pipeline(transaction=False), [], []
    for key, (kind, value, ttl) in zip(keys, read(source, keys)):
        if ttl in (0, -2):
            continue  # The key has just expired.
        if kind != b"string":
            report(database, key, f"its type is {kind.decode()}")
        elif len(value) > 1024 * 1024:
            report(database, key, f"its value has {len(value)} bytes, limit 1 MiB")
        else:
            writes.set(prefix + key, value, nx=True, px=ttl if ttl > 0 else None)
            sent.append((key, value, ttl))

    for (key, value, ttl), reply in zip(sent, writes.execute(raise_on_error=False)):
        if isinstance(reply, Exception):
            report(database, key, reply)
        elif reply:
            counts["copied"] += 1
        else:
            existing.append((key, value, ttl))

    found = read(target, [prefix + key for key, _, _ in existing])
    for (key, value, ttl), (_, found_value, found_ttl) in zip(existing, found):
        same_expiry = (ttl == -1) == (found_ttl == -1) and abs(ttl - found_ttl) <= 10_000
        if value == found_value and same_expiry:
            counts["already there"] += 1
        else:
            report(database, key, "Ratis KV has this key with another value or expiry")


if redis.connection.parse_url(target_url).get("db", 0) != 0:
    sys.exit("Ratis KV has only database 0: remove the database from the second URL")
target = connect(target_url)
chosen = redis.connection.parse_url(source_url).get("db")
for database in connect(source_url).info("keyspace"):
    if chosen is not None and database != f"db{chosen}":
        print(f"skipped: {database}, because the URL names database {chosen}")
        continue
    source, cursor = connect(source_url, int(database[2:])), None
    while cursor != 0:
        cursor, keys = source.scan(cursor or 0, count=PAGE_KEYS)
        copy(source, target, database, keys)
print(", ".join(f"{count} {result}" for result, count in counts.items()))
sys.exit(1 if counts["not copied"] else 0)
