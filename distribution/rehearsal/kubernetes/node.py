#!/usr/bin/env python3
"""Runs the API server's pods from the image in /scratch/image, in place of a scheduler and a kubelet.

A pod gets its command, environment, user, volumes, readiness probe and a network namespace. It gets no resource
limits, seccomp profile or liveness probe, and is not restarted. /etc/hosts stands in for cluster DNS.
"""

import base64
import json
import re
import shlex
import subprocess
import time
from pathlib import Path
from typing import Any

ADDRESSES = {"kv-0": "192.0.2.10", "kv-1": "192.0.2.11", "kv-2": "192.0.2.12", "kv-backup-0": "192.0.2.13"}
IMAGE = json.loads(Path("/scratch/image.json").read_text())


def sh(script: str, stdin: Any = None) -> str:
    return subprocess.check_output(["sh", "-ec", script], input=json.dumps(stdin), text=True)


def get(what: str) -> Any:
    return json.loads(sh(f"kubectl get {what} -o json"))


def create_network() -> None:
    sh("ip link add pods up type bridge; ip address add 192.0.2.1/24 dev pods")
    for name, address in ADDRESSES.items():
        sh(f"""ip netns add {name}
            ip link add {name} up master pods type veth peer name eth0 netns {name}
            ip -n {name} address add {address}/24 dev eth0
            ip -n {name} link set eth0 up
            ip -n {name} link set lo up
            echo {address} {name}.kv.default.svc.cluster.local {name} >> image/etc/hosts""")
    sh("echo 127.0.0.1 localhost >> image/etc/hosts; : > image/etc/resolv.conf")


def prepare_volume(volume: Any, home: Path, group: int) -> Path:
    """Returns the directory with the volume's files, which belong to root and to the pod's fsGroup."""
    if "persistentVolumeClaim" in volume:
        path = Path("/scratch/volumes", get("pvc " + volume["persistentVolumeClaim"]["claimName"])["metadata"]["uid"])
        sh(f"mkdir -p {path}/lost+found; chmod -R g+rwX {path}; find {path} -type d -exec chmod g+s {{}} +")
    else:
        path = home / volume["name"]
        path.mkdir()
    if "secret" in volume:
        for name, content in get("secret " + volume["secret"]["secretName"])["data"].items():
            (path / name).write_bytes(base64.b64decode(content))
            (path / name).chmod(volume["secret"]["defaultMode"])
    if "configMap" in volume:
        for name, content in get("configmap " + volume["configMap"]["name"])["data"].items():
            (path / name).write_text(content)
            (path / name).chmod(volume["configMap"]["defaultMode"])
    sh(f"chgrp -R {group} {path}")
    return path


def environment(pod: Any) -> list[str]:
    values = dict(variable.split("=", 1) for variable in IMAGE["Env"])
    for variable in pod["spec"]["containers"][0]["env"]:
        if "valueFrom" in variable:
            part, field = variable["valueFrom"]["fieldRef"]["fieldPath"].split(".")
            values[variable["name"]] = pod[part][field]
        else:
            values[variable["name"]] = re.sub(r"\$\((\w+)\)", lambda found: values[found[1]], variable["value"])
    return [f"{name}={value}" for name, value in values.items()]


def start(name: str, pod: Any) -> subprocess.Popen:
    """Writes the script that runs a command in the pod, and runs the container's command with it."""
    sh("kubectl create -f -",
       {"apiVersion": "v1", "kind": "Binding", "metadata": {"name": name}, "target": {"name": "node"}})
    [container] = pod["spec"]["containers"]
    security = pod["spec"]["securityContext"]
    home = Path("/scratch/pods", name)
    sh(f"mkdir -p -m 1777 {home}/tmp")
    volumes = {each["name"]: prepare_volume(each, home, security["fsGroup"]) for each in pod["spec"]["volumes"]}
    mounts = {"/dev": Path("/dev"), "/proc": Path("/proc"), "/tmp": home / "tmp"}
    mounts |= {each["mountPath"]: volumes[each["name"]] for each in container["volumeMounts"]}
    setup = "".join(f"mount --mkdir --rbind {source} /scratch/image{target}; " for target, source in mounts.items())
    (home / "exec").write_text(shlex.join([
        "exec", "nsenter", f"--net=/run/netns/{name}", "unshare", "--mount", "--uts",
        "sh", "-ec", f'{setup} hostname {name}; exec chroot /scratch/image "$@"', "sh",
        "setpriv", f"--reuid={security['runAsUser']}", f"--regid={security['runAsGroup']}",
        f"--groups={security['fsGroup']}", "--no-new-privs", "--bounding-set=-all",
        "env", "-i", "-C", IMAGE["WorkingDir"], *environment(pod)]) + ' "$@"')
    command = container.get("command", IMAGE["Entrypoint"]) + container.get("args", [])
    return subprocess.Popen(["sh", home / "exec", *command])


def passes_probe(name: str, container: Any) -> bool:
    if "readinessProbe" not in container:
        return True
    probe = container["readinessProbe"]["httpGet"]
    [port] = [each["containerPort"] for each in container["ports"] if each["name"] == probe["port"]]
    url = f"{probe['scheme']}://{ADDRESSES[name]}:{port}{probe['path']}"
    return subprocess.call(["curl", "-fsk", "--max-time", "5", "-o", "/dev/null", url]) == 0


def report(name: str, pod: Any, is_ready: bool) -> None:
    ready = {"type": "Ready", "status": str(is_ready)}
    if not any(ready.items() <= each.items() for each in pod["status"].get("conditions", [])):
        ready["lastTransitionTime"] = time.strftime("%FT%TZ", time.gmtime())
        sh(f"kubectl patch pod {name} --subresource status --patch-file /dev/stdin",
           {"status": {"phase": "Running", "podIP": ADDRESSES[name], "conditions": [ready]}})


def main() -> None:
    create_network()
    processes: dict[str, subprocess.Popen] = {}
    while True:
        for pod in get("pods")["items"]:
            name, uid = pod["metadata"]["name"], pod["metadata"]["uid"]
            if "deletionTimestamp" not in pod["metadata"]:
                if uid not in processes:
                    processes[uid] = start(name, pod)
                report(name, pod, processes[uid].poll() is None and passes_probe(name, pod["spec"]["containers"][0]))
            elif process := processes.pop(uid, None):
                process.terminate()
                process.wait(pod["spec"]["terminationGracePeriodSeconds"])
                sh(f"rm -r pods/{name}; kubectl delete pod {name} --force --wait=false")
        time.sleep(2)


if __name__ == "__main__":
    main()
