#!/usr/bin/env python3
"""Kills or hangs the leader under a fleet of clients that each hold a lease and a watch. See README.md."""

import argparse
import contextlib
import os
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
JAVA = os.path.join(os.environ["JAVA_HOME"], "bin", "") if "JAVA_HOME" in os.environ else ""
IDLE_SECONDS = 10
TTL_SECONDS = 10  # as in Fleet.java

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("stores", nargs="+", type=Path,
                    help="unpacked archives of Ratis KV; for etcd a directory with the jars of jetcd")
parser.add_argument("--clients", type=int, default=1000)
parser.add_argument("--certificates", type=int, default=1, help="different client certificates; 0 for plain text")
parser.add_argument("--busy", type=int, default=0, help="busy loops that run beside the fleet")
parser.add_argument("--hang", action="store_true", help="stop the leader with SIGSTOP, which resembles a failed machine")
parser.add_argument("--balancer", action="store_true", help="let the clients reach the servers only through HAProxy")
parser.add_argument("--warm", type=int, default=60, help="seconds for which the fleet idles before it is measured")
parser.add_argument("--rounds", type=int, default=3)
parser.add_argument("--port", type=int, default=25000, help="the first of ten ports")
parser.add_argument("--work", type=Path, default=HERE / "target", help="for certificates, data and logs")
args = parser.parse_args()
PKI = args.work.resolve() / "certificates"
CLIENTS = [f"127.0.0.1:{args.port + i}" for i in range(3)]
PEERS = [f"127.0.0.1:{args.port + 3 + i}" for i in range(3)]
BALANCER = f"127.0.0.1:{args.port + 6}"


def issue(name, *extensions):
    """Creates a P-256 certificate unless it exists. The one named ca signs the others."""
    if not (PKI / f"{name}.crt").exists():
        signer = [] if name == "ca" else ["-CA", "ca.crt", "-CAkey", "ca.key", "-addext", "basicConstraints=CA:FALSE"]
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-days", "3650", "-subj", f"/CN={name}", "-keyout", f"{name}.key", "-out", f"{name}.crt",
                        *signer, *(word for each in extensions for word in ("-addext", each))],
                       cwd=PKI, check=True, capture_output=True)


def our_server(store, i, data):
    # Behind a load balancer, the servers advertise a name that the clients cannot resolve.
    host = "kv.test" if args.balancer else "127.0.0.1"
    servers = ",".join(f"n{n}={host}:{args.port + n}/{PEERS[n]}" for n in range(3))
    tls = [f"--{port}tls-{kind}={PKI / file}" for port in ("", "peer-")
           for kind, file in (("ca", "ca.crt"), ("cert", "server.crt"), ("key", "server.key"))]
    tls.append(f"--access-rules={PKI / 'access-rules'}")
    tls.append(f"--max-clients-per-principal={max(1000, 4 * args.clients)}")
    tls.append(f"--max-connections={max(10_000, 2 * args.clients)}")
    return [store / "bin/kv", "server", f"--id=n{i}", f"--servers={servers}", f"--data={data}",
            *([f"--http=127.0.0.1:{args.port + 7 + i}"] if args.balancer else []),
            *(tls if args.certificates else [])]


def etcd_server(_, i, data):
    scheme = "https://" if args.certificates else "http://"
    tls = [f"--{port}{option}" for port in ("", "peer-")
           for option in ("client-cert-auth", f"trusted-ca-file={PKI}/ca.crt", f"cert-file={PKI}/server.crt",
                          f"key-file={PKI}/server.key")]
    return ["etcd", f"--name=n{i}", f"--data-dir={data}",
            f"--listen-client-urls={scheme}{CLIENTS[i]}", f"--advertise-client-urls={scheme}{CLIENTS[i]}",
            f"--listen-peer-urls={scheme}{PEERS[i]}", f"--initial-advertise-peer-urls={scheme}{PEERS[i]}",
            "--initial-cluster=" + ",".join(f"n{n}={scheme}{PEERS[n]}" for n in range(3)),
            *(tls if args.certificates else [])]


def load_balancer(work):
    tls = f"check-ssl ca-file {PKI}/ca.crt" if args.certificates else ""
    (work / "haproxy.cfg").write_text(
        f"global\n maxconn {4 * args.clients}\nlisten kv\n mode tcp\n bind {BALANCER}\n balance roundrobin\n"
        " timeout connect 5s\n timeout client 1m\n timeout server 1m\n option redispatch 1\n"
        f" option httpchk GET /livez\n default-server check inter 1s fastinter 100ms fall 2 {tls}\n"
        + "".join(f" server n{n} {CLIENTS[n]} port {args.port + 7 + n}\n" for n in range(3)))
    return ["haproxy", "-db", "-f", work / "haproxy.cfg"]


def resident_mebibytes(process):
    return int(Path(f"/proc/{process.pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE") >> 20


def cpu_seconds(processes):
    fields = [Path(f"/proc/{each.pid}/stat").read_text().rpartition(")")[2].split() for each in processes]
    return sum(int(each[11]) + int(each[12]) for each in fields) / os.sysconf("SC_CLK_TCK")


def accepted_connections():
    """Returns the TCP connections that this machine has accepted. With TLS, each is a handshake."""
    names, values = (line.split() for line in Path("/proc/net/snmp").read_text().splitlines() if line[:4] == "Tcp:")
    return int(values[names.index("PassiveOpens")])


def measure(store, work, stack):
    def start(name, command, **streams):
        log = stack.enter_context(open(work / f"{name}.log", "w"))
        process = subprocess.Popen(command, text=True, **{"stdout": log, "stderr": log, **streams})
        stack.callback(process.wait)
        stack.callback(process.kill)
        return process

    def answer():
        return fleet.stdout.readline().split() or sys.exit(f"the clients have failed; see {work}")

    def proceed():
        print(file=fleet.stdin, flush=True)

    is_ours = (store / "bin/kv").exists()
    server, main, jars = (our_server, "OursFleet", store / "lib/*") if is_ours else (etcd_server, "EtcdFleet", store / "*")
    if not is_ours:
        print(subprocess.check_output(["etcd", "--version"], text=True).splitlines()[0], file=sys.stderr)
    stack.callback(shutil.rmtree, work / "data", ignore_errors=True)
    servers = [start(f"n{i}", server(store, i, work / f"data/n{i}")) for i in range(3)]
    subprocess.run([JAVA + "javac", "-proc:none", "-d", work, "-cp", jars, HERE / "Fleet.java", HERE / f"{main}.java"],
                   check=True)
    endpoints, options = ",".join(CLIENTS), ["-Xmx2g"]
    if args.balancer:
        if not is_ours:
            sys.exit(f"--balancer needs an archive of Ratis KV, but {store} has no bin/kv")
        start("haproxy", load_balancer(work))
        endpoints, options = BALANCER, [*options, f"-Djdk.net.hosts.file={os.devnull}"]
    fleet = start("clients", [JAVA + "java", *options, "-cp", f"{work}:{jars}", main, endpoints,
                              str(args.clients), PKI, str(args.certificates)],
                  stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    answer()

    # The compilers finish their work first.
    time.sleep(args.warm)
    before = [cpu_seconds([each]) for each in servers + [fleet]]
    time.sleep(IDLE_SECONDS)
    idle = [(cpu_seconds([each]) - old) / IDLE_SECONDS for each, old in zip(servers + [fleet], before)]
    proceed()
    leader = int(answer()[0])
    survivors = [each for each in servers if each is not servers[leader]]
    idle_follower = (sum(idle[:3]) - idle[leader]) / 2
    memory = [resident_mebibytes(each) for each in (servers[leader], survivors[0], fleet)]

    for i in range(args.busy):
        start(f"busy{i}", ["sh", "-c", "while :; do :; done"])
    connections, server_cpu, client_cpu = accepted_connections(), cpu_seconds(survivors), cpu_seconds([fleet])
    servers[leader].send_signal(signal.SIGSTOP if args.hang else signal.SIGKILL)
    proceed()
    put, watches, notified = answer()
    connections = accepted_connections() - connections
    server_cpu, client_cpu = cpu_seconds(survivors) - server_cpu, cpu_seconds([fleet]) - client_cpu
    if int(notified) < args.clients:
        print(f"only {notified} watches have seen the put", file=sys.stderr)
    # Counting etcd's leases takes requests, which a hung server would never answer.
    time.sleep(max(0, TTL_SECONDS - float(watches)))
    servers[leader].kill()
    return (f"{answer()[0]} | {float(put):.1f} | {float(watches):.1f} | {connections / args.clients:.2f} "
            f"| {server_cpu:.1f} | {client_cpu:.1f} | {idle[leader]:.2f} | {idle_follower:.2f} | {idle[3]:.2f} "
            f"| {memory[0]} | {memory[1]} | {memory[2]}")


PKI.mkdir(parents=True, exist_ok=True)
(PKI / "access-rules").write_text("client/* read,write *\nread-only/* read *\n")
(PKI / "server.crt").unlink(missing_ok=True)  # That of an earlier run may lack a name.
issue("ca")
issue("server", "subjectAltName=DNS:localhost,DNS:kv.test,IP:127.0.0.1,URI:ratiskv:peer/server")
for number in range(args.certificates):
    issue(f"client-{number}", f"subjectAltName=URI:ratiskv:client/app-{number}")
os.environ.setdefault("KV_JAVA_OPTS", "-Xmx512m")
if args.balancer:
    (args.work / "hosts").write_text("127.0.0.1 kv.test\n")
    os.environ["KV_JAVA_OPTS"] += f" -Djdk.net.hosts.file={args.work.resolve() / 'hosts'}"
print("| Store | Leases lost | First put, s | All watches, s | Connections per client | Servers' CPU, s | Clients' CPU, s "
      "| Idle leader, cores | Idle follower | Idle clients | Leader, MiB | Follower, MiB | Clients, MiB |\n"
      + "|---" * 13 + "|")
for _ in range(args.rounds):
    for position, path in enumerate(args.stores):
        directory = args.work.resolve() / f"store-{position}"
        shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir()
        with contextlib.ExitStack() as resources:
            print(f"| {path} | {measure(path.resolve(), directory, resources)} |", flush=True)
