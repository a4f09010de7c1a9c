"""The commands of the stand-in for ``kind``. Its first argument is the directory with its files."""

import argparse
import os
import sys
from pathlib import Path
from typing import Final

from crdkit.apimachinery.gocompat import json, yaml
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.kubeconfig import merged
from crdkit.checkers.public import connect
from crdkit.system import own_files
from crdkit.testing.envtest.kind import cluster

DEFAULT_NAME: Final = "kind"
ADMIN_KUBECONFIG: Final = "admin.conf"
CLUSTER_NAME_FILE: Final = "cluster"
"""The file with the name of the cluster. It is empty until a cluster is created, and absent after a deletion."""
_OWN_KUBECONFIG: Final = Path(os.path.expanduser("~/.kube/config")).resolve()  # noqa: PTH111 (needs no home)
_SWITCHES: Final = ("--all -A", "--quiet -q", "--retain", "--internal", "--version")


def warn(message: str) -> None:
    """Print a warning about a difference from kind."""
    print(f"crdkit's kind: warning: {message}", file=sys.stderr)


def add_context(directory: Path, name: str, path: Path) -> None:
    """Add the context ``kind-NAME`` to the kubeconfig at ``path``, and select it. Raises `ValueError` or `OSError`."""
    if path.resolve() == _OWN_KUBECONFIG:
        raise ValueError(f"{path} is never changed: set KUBECONFIG or --kubeconfig to another file")
    config = merged(path, _kubeconfig(directory, name))
    own_files.write_output(path, json.encode(config), own_files.ANY)


def _kubeconfig(directory: Path, name: str) -> JsonObject:
    """Return a kubeconfig whose only cluster, user and context are named ``kind-NAME``."""
    config: JsonObject = json.decode((directory / ADMIN_KUBECONFIG).read_bytes())
    context = f"kind-{name}"
    config["clusters"][0]["name"] = context
    config["users"][0]["name"] = context
    config["contexts"] = [{"name": context, "context": {"cluster": context, "user": context}}]
    config["current-context"] = context
    return config


def _run(flags: argparse.Namespace) -> None:
    config = (flags.config and yaml.read(flags.config.read()).value) or {}
    name = flags.name or os.getenv("KIND_CLUSTER_NAME") or config.get("name") or DEFAULT_NAME
    kubeconfig = Path(flags.kubeconfig or os.getenv("KUBECONFIG", "").split(os.pathsep)[0] or _OWN_KUBECONFIG)
    state = flags.directory / CLUSTER_NAME_FILE
    current = state.read_text() if state.exists() else None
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
            _create_cluster(flags, config, name, kubeconfig)
        case ["get" | "export" | "load", *_] if current not in (name, ""):  # Suites may assume that a cluster exists.
            raise ValueError(f'no nodes found for cluster "{name}"')
        case ["get", "nodes"]:
            with connect(flags.directory / ADMIN_KUBECONFIG) as client:
                print(*cluster.own_nodes(client), sep="\n")
        case ["get", "kubeconfig"]:
            print(json.encode(_kubeconfig(flags.directory, name)).decode())
        case ["export", "kubeconfig"]:
            add_context(flags.directory, name, kubeconfig)
        case ["load", "docker-image" | "image-archive", _, *_] | ["export", "logs", *_]:
            print(f"crdkit's kind: {' '.join(flags.words[:2])} does nothing: there are no containers", file=sys.stderr)
        case _:
            raise ValueError(f'"{" ".join(flags.words)}" is not supported')


def _create_cluster(flags: argparse.Namespace, config: JsonObject, name: str, kubeconfig: Path) -> None:
    state = flags.directory / CLUSTER_NAME_FILE
    ignored = sorted(config.keys() - {"apiVersion", "kind", "name"})
    if flags.image:
        ignored.append("--image")
    if ignored:
        warn(f"these have no effect: {', '.join(ignored)}")
    if not state.exists():
        warn("this cluster still has the objects of the deleted one")
    add_context(flags.directory, name, kubeconfig)
    with connect(flags.directory / ADMIN_KUBECONFIG) as client:
        if warning := cluster.replace_node(client, name):
            warn(warning)
    state.write_text(name)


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
