#!/usr/bin/env python3
"""Measures the rocksdb engine under a memory cap. README.md describes the scenarios."""

import argparse
import os
import shutil
import signal
import statistics
import sys
import time
from contextlib import ExitStack
from pathlib import Path

sys.dont_write_bytecode = True
from background import VALUE_BYTES, Events  # noqa: E402
from clusters import HERE, SERVERS, Etcd, Ours  # noqa: E402
from rejoins import PHASES, Rejoins  # noqa: E402

GB = 10**9
KEY_BYTES = 16
STORES = ["memory", "rocksdb", "etcd"]


def say(*cells):
    print("| " + " | ".join(str(cell) for cell in cells) + " |", flush=True)


def text(result):
    errors = f", {result['errors']} errors" if result["errors"] else ""
    spread = f" ({min(result['rates']):,.0f} to {max(result['rates']):,.0f})" if "rates" in result else ""
    return f"{result['rate']:,.0f}/s{spread}, p99 {result['p99']:.0f} ms{errors}"


def cap_bytes():
    return int(3 * 2**30 * args.scale)


def ours(name, port=24000, engine="rocksdb", archive=None):
    settings = ["--engine", engine, "--max-data", "100GiB", "--disk-cache", f"{256 * args.scale:.0f}MiB"]
    return Ours(name, args.work, port, cap_bytes(), archive or args.archive, f"{1024 * args.scale:.0f}m",
                settings if engine == "rocksdb" else [])


def in_turns(clusters, load):
    """Returns the median rate and p99 of each cluster over the rounds, and all its rates and errors."""
    rounds = [[cluster.measure(load, args.seconds / 4, args.seconds) for cluster in clusters] for _ in range(args.rounds)]
    return [{"rate": statistics.median(each["rate"] for each in results),
             "rates": [each["rate"] for each in results],
             "p99": statistics.median(each["p99"] for each in results),
             "errors": sum(each["errors"] for each in results)} for results in zip(*rounds)]


def sizes():
    say("GB", "call", "Ratis KV", "etcd")
    for gigabytes in (args.scale * each for each in args.gigabytes):
        keys = int(gigabytes * GB / (KEY_BYTES + 1024))
        with ours("rocksdb") as kv, Etcd(args.work, 24100, cap_bytes(), args.jetcd) as etcd:
            kv.write_backup(args.work / "backup", keys, 1024)
            restore(kv, args.work / "backup")
            (args.work / "backup").unlink()
            etcd.start_with(keys, 1024)
            os.sync()
            for call, results in compare(kv, etcd, keys):
                say(gigabytes, call, *map(text, results))
            say(gigabytes, "memory kills", kv.kills(), etcd.kills())
            if args.recovery:
                etcd.stop(how=signal.SIGKILL)
                shutil.rmtree(etcd.dir / "data")
                os.sync()
                for _ in range(args.rounds):
                    rejoin(kv, keys, 1024, args.rate)
                    restarts(kv, keys, 1024)


def compare(kv, etcd, keys):
    for call in "put", "get":
        load = f"{call} 64 {keys} 1024"
        for cluster in kv, etcd:
            cluster.measure(load, args.warm * (3 / 4 if call == "put" else 1 / 4), 0)
        yield call, in_turns([kv, etcd], load)


def hot():
    with ExitStack() as stack:
        clusters = [stack.enter_context(ours("rocksdb")), stack.enter_context(ours("memory", 24100, "memory"))]
        if args.baseline:
            clusters.append(stack.enter_context(ours("baseline", 24200, "memory", args.baseline)))
        loads = ["put 64 10000 128", "get 64 10000 128", "put 1 10000 128", "lock 64 64", "lock 16 1", "work 16"]
        for cluster in clusters:
            cluster.start_with(10000, 128)
            cluster.ask("jobs 100000")
            for load in loads:
                cluster.measure(load, args.warm / len(loads), 0)
        say("load", *(cluster.name for cluster in clusters))
        for load in loads:
            say(load, *map(text, in_turns(clusters, load)))


def queue():
    with ours("rocksdb") as kv:
        kv.start()
        kv.await_ready()
        # Without a warm-up, the first tenth would be slow anyway.
        drain(kv, args.jobs // 10)
        say("jobs per second in each tenth", *(f"{rate:,.0f}" for rate in drain(kv, args.jobs)))


def drain(kv, jobs):
    """Fills the queue and empties it. Returns the rate of each tenth."""
    kv.ask(f"jobs {jobs}")
    done = kv.ask(f"work {args.workers}")["calls"]
    rates = []
    for tenth in range(1, 11):
        begin, before = time.time(), done
        while done < jobs * tenth / 10:
            time.sleep(0.2)
            done += kv.ask("report")["calls"]
        rates.append((done - before) / (time.time() - begin))
    kv.ask("stop")
    return rates


def large_keys():
    return int(10 * GB * args.scale / (KEY_BYTES + 100))


def heal():
    keys = large_keys()
    backup = args.work / "backup"
    with ExitStack() as stack:
        clusters = [stack.enter_context(ours("rocksdb"))]
        if args.baseline:
            clusters.append(stack.enter_context(ours("baseline", 24200, archive=args.baseline)))
        clusters[0].write_backup(backup, keys, 100)
        for cluster in clusters:
            restore(cluster, backup)
        backup.unlink()
        # The memory engine starts empty, and needs the heap for all new keys.
        with Ours("memory", args.work, 24100, 3 * 2**30, args.archive, "2g", []) as memory:
            memory.start()
            memory.await_ready()
            compare_writes(clusters, memory, keys)
        for _ in range(args.rounds):
            for cluster in clusters:
                rejoin(cluster, keys)


def restore(kv, backup):
    seconds = kv.restore(backup)
    kv.start()
    say(kv.name, f"restore to three directories {seconds:.0f} s", f"first start, which imports them, {kv.await_ready():.0f} s")


def compare_writes(clusters, memory, keys):
    # Slow overwrites would need many minutes to warm up a JVM.
    for cluster in [*clusters, memory]:
        cluster.measure("insert 64 0 100", args.warm, 0)
    say("load", *(cluster.name for cluster in [*clusters, memory]))
    for name, among in ("new ascending keys", 0), ("new random keys", keys):
        say(name, *map(text, in_turns([*clusters, memory], f"insert 64 {among} 100")))
    say("overwrites", *map(text, in_turns(clusters, f"put 64 {keys} 100")))


def rejoin(kv, keys, value_bytes=100, rate=2000):
    """Replaces a server under load. If that takes too long, the server stays stopped until the next call."""
    kv.ask(f"put 4096 {keys} {value_bytes} {rate}")
    time.sleep(10)
    kv.ask("report")
    time.sleep(20)
    say(kv.name, f"before the rejoin, with {len(kv.servers)} servers", text(kv.ask("report")))
    if 2 in kv.servers:
        kv.stop(2, how=signal.SIGKILL)
    shutil.rmtree(kv.data(2))
    kv.log(2).unlink()
    begin = time.time()
    kv.start(2)
    for step, is_done in [
        ("admitted", lambda: "receiving a snapshot" in kv.log(2).read_text()),
        ("transferred", lambda: "into RocksDB" in kv.log(2).read_text()),
        ("imported", lambda: "imported the snapshot" in kv.log(2).read_text()),
        ("caught up", lambda: kv.is_ready(2) and kv.lag(2) < 1000),
    ]:
        while not (done := is_done()) and time.time() - begin < 60 * args.rejoin_minutes:
            kv.check_running(2)
            time.sleep(1)
        say(kv.name, f"{'' if done else 'not '}{step} after {time.time() - begin:.0f} s", text(kv.ask("report")))
        if not done:
            kv.stop(2, how=signal.SIGKILL)
            break
    kv.ask("stop")
    say(kv.name, f"{kv.log(2).read_text().count('imported the snapshot')} snapshot(s)", f"{kv.kills()} memory kills")


def large():
    keys = large_keys()
    backup = args.work / "backup"
    with ours("large") as kv:
        kv.write_backup(backup, keys, 100)
        restore(kv, backup)
        backup.unlink()
        writes(kv, keys)
        restarts(kv, keys)
        rejoin(kv, keys)
        say("backup, with a heap of 64 MiB", f"{kv.tool('backup', '--endpoints', kv.endpoints, backup):.0f} s")
        backup.unlink()
        say("get", text(kv.measure(f"get 64 {keys} 100", 10, 10)))
        say("memory kills", kv.kills())


def writes(kv, keys):
    term = kv.metric(0, "ratiskv_term")
    kv.ask("hold")
    kv.ask(f"put 64 {keys} 100")
    for minute in range(1, args.minutes + 1):
        time.sleep(60)
        say(f"puts in minute {minute}", text(kv.ask("report")), f"{shutil.disk_usage(args.work).free / GB:.0f} GB free")
    kv.ask("stop")
    say("elections", f"{kv.metric(0, 'ratiskv_term') - term:.0f}")
    say("lost leases", kv.ask("release")["errors"])


def restarts(kv, keys, value_bytes=100):
    for name, how in ("a clean stop", signal.SIGTERM), ("kill -9", signal.SIGKILL):
        for which, servers in ("one server", [2]), ("all servers", SERVERS):
            kv.ask(f"put 64 {keys} {value_bytes}")
            time.sleep(15)
            kv.stop(*servers, how=how)
            kv.start(*servers)
            say(f"{which} ready after {name} under load", f"{kv.await_ready(*servers):.1f} s")
            kv.ask("stop")


def soak():
    keys = int(GB * args.scale / (KEY_BYTES + 1024))
    with ours("soak") as kv:
        kv.start_with(keys, 1024)
        for load in f"put 256 {keys} 1024 50", f"get 256 {keys} 1024 50", f"churn {keys}":
            kv.ask(load)
        say("minute", "calls", *(f"n{i}: memory MiB, disk MiB, files" for i in SERVERS))
        for minute in range(1, args.minutes + 1):
            time.sleep(60)
            say(minute, text(kv.ask("report")), *(kv.usage(i) for i in SERVERS))
            # The first server runs throughout, so that a leak would show.
            if minute % 5 == 0:
                server = 1 + minute // 10 % 2
                kv.stop(server, how=signal.SIGKILL if minute % 10 else signal.SIGTERM)
                kv.start(server)
                kv.await_ready(server)
        say("memory kills", kv.kills())


def background():
    for gigabytes in args.gigabytes:
        keys = int(gigabytes * GB / (KEY_BYTES + VALUE_BYTES))
        with ExitStack() as stack:
            runs = [Events(stack.enter_context(cluster), keys, args.rate) for cluster in uncapped_clusters(gigabytes, args.stores)]
            for run in runs:
                if args.fsync_delay:
                    run.cluster.delay_fsyncs(args.fsync_delay)
                run.cluster.start_with(keys, VALUE_BYTES)
            os.sync()
            for run in runs:
                run.cluster.ask(run.load)
                time.sleep(args.warm)
                run.cluster.ask("stop")
            terms = {run.cluster: run.cluster.metric(0, "ratiskv_term") for run in runs if isinstance(run.cluster, Ours)}
            for kv in terms:
                kv.ask("hold")
            for _ in range(args.rounds):
                for run in runs:
                    run.run_round()
            say(f"{gigabytes} GB", "store", "times", "seconds", "median ms", "p99 ms", "slowest ms")
            for row in sorted(row for run in runs for row in run.rows()):
                say(*row)
            say("errors", *(f"{run.cluster.name}: {run.cluster.errors}" for run in runs))
            for kv, term in terms.items():
                say(kv.name, f"{kv.metric(0, 'ratiskv_term') - term:.0f} elections", f"{kv.ask('release')['errors']} lost leases")


def rejoins():
    for gigabytes in args.gigabytes:
        keys = int(gigabytes * GB / (KEY_BYTES + VALUE_BYTES))
        say(f"{gigabytes} GB", "puts/s", *(f"{phase} after s" for phase in PHASES), "p99 ms", "errors", "elections")
        # Only a store and its baseline run together, because all stores would need too much memory.
        for store in args.stores:
            with ExitStack() as stack:
                runs = [Rejoins(stack.enter_context(cluster), keys, 60 * args.rejoin_minutes)
                        for cluster in uncapped_clusters(gigabytes, [store])]
                for run in runs:
                    run.start(args.rate, args.warm)
                for rate in 0, args.rate:
                    for run in runs * args.rounds:
                        os.sync()
                        run.run(rate)
                for row in (row for run in runs for row in run.rows()):
                    say(*row)


def uncapped_clusters(gigabytes, stores):
    ports, no_cap = iter(range(25000, 26000, 100)), None
    for store in stores:
        if store == "etcd":
            yield Etcd(args.work, next(ports), no_cap, args.jetcd)
            continue
        heap = f"{1024 * (1 + (3 * gigabytes if store == 'memory' else 0)):.0f}m"
        for name, archive in (store, args.archive), (store + "-baseline", args.baseline):
            if archive:
                yield Ours(name, args.work, next(ports), no_cap, archive, heap, ["--engine", store])


parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
parser.add_argument("scenario", choices=["sizes", "hot", "queue", "heal", "large", "soak", "background", "rejoins"])
parser.add_argument("archive", type=Path, help="an unpacked archive of Ratis KV")
parser.add_argument("--work", type=Path, default=HERE / "target", help="directory for data and logs, on a real disk")
parser.add_argument("--scale", type=float, default=1, help="factor for the data, the heap, the cache and the memory cap")
parser.add_argument("--warm", type=float, default=90, help="seconds of warm-up")
parser.add_argument("--rounds", type=int, default=3, help="measurements of each load, in turns")
parser.add_argument("--seconds", type=float, default=10, help="length of a measurement")
parser.add_argument("--gigabytes", type=float, nargs="+", default=[0.25, 2, 6], help="sizes, background, rejoins: the data sizes")
parser.add_argument("--jetcd", type=Path, default=HERE.parent / "stores/peers/etcd/target/lib", help="sizes, background, rejoins: jetcd's jars")
parser.add_argument("--baseline", type=Path, help="hot, heal, background, rejoins: another archive to compare with")
parser.add_argument("--rejoin-minutes", type=float, default=60, help="sizes, heal, large, rejoins: when to give up a rejoin")
parser.add_argument("--stores", nargs="+", choices=STORES, default=STORES, help="background, rejoins: the engines, and etcd")
parser.add_argument("--rate", type=int, default=1000, help="background, rejoins, and the rejoins of sizes: calls per second")
parser.add_argument("--recovery", action="store_true", help="sizes: also measure rejoins and restarts")
parser.add_argument("--fsync-delay", type=float, default=0, help="background: milliseconds added to each fsync")
parser.add_argument("--jobs", type=int, default=1_000_000, help="queue: the number of jobs")
parser.add_argument("--workers", type=int, default=64, help="queue: the number of workers")
parser.add_argument("--minutes", type=int, default=20, help="large, soak: how long to write")

if __name__ == "__main__":
    args = parser.parse_args()
    args.work = args.work.resolve()
    globals()[args.scenario]()
