"""A stand-in for ``kind``, whose only cluster is the server of ``crdkit run``."""

import argparse
import os
import shlex
import sys
from pathlib import Path

from crdkit.apimachinery.gocompat import json, yaml
from crdkit.apiserver.controllers.client import Client, controller_user, ignore_concurrent_changes
from crdkit.apiserver.directories import write_private
from crdkit.apiserver.resources.registry import Registry
from crdkit.simulation.kubelet.nodes import NODE_NAME
from crdkit.simulation.objects import POD

_OWN, _SWITCHES = (
    Path("~/.kube/config").expanduser().resolve(),
    ("--all -A", "--quiet -q", "--retain", "--internal", "--version"),
)
_CONTROL_PLANE = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")


async def install(registry: Registry, kubeconfig: Path) -> None:
    """Create the system pods that suites wait for, and put the program first on this process's PATH."""
    for name in (*_CONTROL_PLANE, "kindnet", "kube-dns", "kube-proxy"):
        metadata = {"name": name, "namespace": "kube-system", "annotations": {"kubernetes.io/config.mirror": name}}
        metadata["labels"] = {"component" if name in _CONTROL_PLANE else "k8s-app": name}
        pod = {"metadata": metadata, "spec": {"nodeName": NODE_NAME, "containers": [{"name": name, "image": name}]}}
        with ignore_concurrent_changes():
            await Client(registry, "kind").write("create", POD, pod, controller_user("kind"))
    directory = Path(f"{kubeconfig.absolute()}.kind")
    script = f'#!/bin/sh\nexec {shlex.join((sys.executable, "-P", "-m", __name__, str(directory)))} "$@"\n'
    for name, content in (("kind", os.fsencode(script)), ("server", kubeconfig.read_bytes()), ("cluster", b"")):
        write_private(directory / name, content)  # "cluster" has the name: empty at first, and absent after a deletion.
    (directory / "kind").chmod(0o700)
    os.environ["PATH"] = os.pathsep.join((str(directory), *os.get_exec_path()))


def _run(flags: argparse.Namespace) -> None:
    config = (flags.config and yaml.read(flags.config.read()).value) or {}
    name = flags.name or os.getenv("KIND_CLUSTER_NAME") or config.get("name") or "kind"
    current = state.read_text() if (state := flags.directory / "cluster").exists() else None
    match ["version"] if flags.version else flags.words:
        case ["version"]:
            print("kind v0.30.0 (a stand-in from crdkit)")
        case ["get", "clusters"]:
            sys.stdout.write(f"{current}\n" if current else "")
        case ["delete", "cluster" | "clusters", *names]:
            if current and (flags.all or current in (names or [name])):
                state.unlink()
        case ["create", "cluster"] if current:
            raise ValueError(f'node(s) already exist for a cluster with the name "{current}"; only one is supported')
        case ["create", "cluster"]:
            if ignored := sorted(config.keys() - {"apiVersion", "kind", "name"}) + ["--image"] * bool(flags.image):
                print(f"crdkit's kind: warning: these have no effect: {', '.join(ignored)}", file=sys.stderr)
            if current is None:
                print("crdkit's kind: warning: this cluster still has the objects of the deleted one", file=sys.stderr)
            _export(flags, name)
            state.write_text(name)
        case ["get" | "export" | "load", *_] if current not in (name, ""):  # Suites may assume that a cluster exists.
            raise ValueError(f'no nodes found for cluster "{name}"')
        case ["get", "nodes"]:
            print(NODE_NAME)
        case ["get" | "export" as verb, "kubeconfig"]:
            _export(flags, name, to_stdout=verb == "get")
        case ["load", "docker-image" | "image-archive", _, *_] | ["export", "logs", *_]:
            print(f"crdkit's kind: {' '.join(flags.words[:2])} does nothing: there are no containers", file=sys.stderr)
        case _:
            raise ValueError(f'"{" ".join(flags.words)}" is not supported')


def _export(flags: argparse.Namespace, name: str, *, to_stdout: bool = False) -> None:
    """Add the context ``kind-NAME`` to the kubeconfig in use and select it, or print a kubeconfig with only that."""
    server, context = json.decode((flags.directory / "server").read_bytes()), f"kind-{name}"
    server["contexts"][0]["context"] |= {"cluster": context, "user": context}
    path = Path(flags.kubeconfig or os.getenv("KUBECONFIG", "").split(os.pathsep)[0] or _OWN).resolve()
    if path == _OWN and not to_stdout:
        raise ValueError(f"{path} is never changed: set KUBECONFIG or --kubeconfig to another file")
    old = (not to_stdout and path.exists() and yaml.read(path.read_bytes()).value) or {}
    config = server | old | {"current-context": context}
    for section in ("clusters", "users", "contexts"):
        others = [entry for entry in old.get(section) or () if entry["name"] != context]
        config[section] = [*others, server[section][0] | {"name": context}]
    print(json.encode(config).decode()) if to_stdout else write_private(path, json.encode(config))


if __name__ == "__main__":
    parser = argparse.ArgumentParser("crdkit's kind", usage="see crdkit run --help", allow_abbrev=False)
    parser.add_argument("words", nargs="*")
    parser.add_argument("--config", type=argparse.FileType("rb"))
    for option in ("--name -n", "--kubeconfig", "--image", "--wait", "--nodes", "--verbosity -v", *_SWITCHES):
        parser.add_argument(*option.split(), action="store_true" if option in _SWITCHES else "store")
    try:
        _run(parser.parse_intermixed_args(sys.argv[2:], argparse.Namespace(directory=Path(sys.argv[1]))))
    except (ValueError, OSError) as error:
        sys.exit(f"ERROR: crdkit's kind: {error}")
