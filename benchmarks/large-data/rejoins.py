"""The scenario "rejoins": how long the replacement of a lost follower takes, phase by phase."""

import json
import shutil
import signal
import time
from typing import Callable, Union

from background import VALUE_BYTES, spread
from clusters import HTTP, SERVERS, Etcd, Ours

PHASES = ["first byte", "last byte", "loaded", "caught up"]
POLL_SECONDS = 0.03
# etcd changes its members only after the others have been connected for 5 s.
ABSENT_SECONDS = 6

Condition = Callable[[], object]


class Rejoins:
    """Replaces followers of one cluster, and collects the results by the rate of puts."""

    def __init__(self, cluster: Union[Ours, Etcd], keys: int, timeout_seconds: float) -> None:
        self.cluster, self.keys, self.timeout_seconds = cluster, keys, timeout_seconds
        self.results: dict[int, list[dict[str, float]]] = {}

    def start(self, rate: int, warm_seconds: float) -> None:
        cluster = self.cluster
        cluster.start_with(self.keys, VALUE_BYTES)
        if isinstance(cluster, Ours):
            cluster.measure(self.load(rate), warm_seconds, 0)
            return
        # The generated data is not in etcd's log, so a new member must not be able to replay that log.
        # After a snapshot and a restart, the leader has to send its database.
        for settings in ["--snapshot-count", "1"], ["--initial-cluster-state", "existing"]:
            cluster.stop()
            cluster.settings = settings
            cluster.start()
            cluster.await_ready()
            cluster.measure(self.load(rate), 1, 0)

    def load(self, rate: int) -> str:
        return f"put 4096 {self.keys} {VALUE_BYTES} {rate}"

    def run(self, rate: int) -> None:
        """Times one replacement, from the first command until the new server is a voter that serves reads."""
        cluster = self.cluster
        leader = next(i for i in SERVERS if self.status(i)["leads"])
        lost = max(i for i in SERVERS if i != leader)
        term = self.status(leader)["term"]
        cluster.stop(lost, how=signal.SIGKILL)
        shutil.rmtree(cluster.data(lost))
        cluster.log(lost).unlink()
        cluster.ask(self.load(rate) if rate else "report")
        time.sleep(ABSENT_SECONDS)
        cluster.ask("report")

        begin, result = time.time(), {}
        conditions = self.rejoin(lost) if isinstance(cluster, Ours) else self.add_member(lost, leader)
        for phase, is_done in zip(PHASES, conditions):
            while not is_done():
                cluster.check_running(lost)
                if time.time() - begin > self.timeout_seconds:
                    raise SystemExit(
                        f'"{phase}" was not reached in {self.timeout_seconds:.0f} s: see {cluster.log(lost)}')
                time.sleep(POLL_SECONDS)
            result[phase] = time.time() - begin
        result.update(cluster.ask("report"), elections=self.status(leader)["term"] - term)
        cluster.ask("stop")
        self.results.setdefault(rate, []).append(result)

    def rejoin(self, lost: int) -> list[Condition]:
        """Starts an empty server of ours. Returns a condition for each phase."""
        kv = self.cluster
        kv.start(lost)

        def is_receiving() -> bool:
            return any(kv.data(lost).glob("raft/*/tmp/snapshot-*"))

        def is_voter() -> bool:
            return "is now a voting member" in kv.log(lost).read_text()

        # A small transfer can begin and end between two polls.
        return [lambda: is_receiving() or is_voter(),
                lambda: not is_receiving(),
                lambda: self.status(lost).get("keys", 0) >= self.keys,
                lambda: is_voter() and kv.is_ready(lost)]

    def add_member(self, lost: int, leader: int) -> list[Condition]:
        """Removes a member of etcd, adds it again and starts it. Returns a condition for each phase."""
        etcd = self.cluster
        members = self.call_etcd(leader, "cluster/member/list")["members"]
        member = next(each for each in members if each["name"] == f"n{lost}")
        self.call_etcd(leader, "cluster/member/remove", ID=member["ID"])
        # etcd can silently drop a change that directly follows another. A write, here of an absent key, separates them.
        self.call_etcd(leader, "kv/deleterange", key="AA==")
        self.call_etcd(leader, "cluster/member/add", peerURLs=member["peerURLs"])
        etcd.start(lost)

        def has_logged(text: str) -> Condition:
            return lambda: text in etcd.log(lost).read_text()

        # These are the messages of etcd 3.5. A new member may serve no client for its first 7 s, although it
        # votes: its log then says "failed to publish", and the phase "loaded" is the fair one to compare.
        return [has_logged("receiving database snapshot"),
                has_logged("received and saved database snapshot"),
                has_logged("applied snapshot"),
                lambda: etcd.is_ready(lost)]

    def call_etcd(self, server: int, method: str, **fields: object) -> dict:
        url = f"http://{self.cluster.address(server, 0)}/v3/{method}"
        with HTTP.open(url, json.dumps(fields).encode(), timeout=30) as response:
            return json.load(response)

    def status(self, server: int) -> dict:
        """Returns whether a server leads, its term and, for ours, its keys."""
        if isinstance(self.cluster, Ours):
            status = json.loads(self.cluster.fetch(self.cluster.address(server, 2), "/status") or "{}")
            return {**status, "leads": str(status.get("role")).lower() == "leader"}
        status = self.call_etcd(server, "maintenance/status")
        return {"leads": status.get("leader") == status["header"]["member_id"], "term": int(status["raftTerm"])}

    def rows(self) -> list[list[object]]:
        """Returns a row for each rate: the rounds' medians and ranges, and the sums of errors and elections."""
        return [[self.cluster.name, rate,
                 *(spread([each[phase] for each in results]) for phase in PHASES),
                 spread([each["p99"] for each in results]) if rate else "",
                 *(sum(each[count] for each in results) for count in ("errors", "elections"))]
                for rate, results in self.results.items()]
