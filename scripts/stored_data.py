"""Writes the samples of ``tests/stability/stored`` with another checkout's crdkit, as text that can be reviewed.

Usage: python -m scripts.stored_data sqlite|etcd CHECKOUT PREFIX

Each store comes with ``PREFIX.responses.json``, which has what that crdkit responded for each of its objects.
"""

import asyncio
import json
import sqlite3
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

from crdkit.apiserver.storage.etcd.driver import EtcdDriver
from scripts.support import etcd
from scripts.support.client import Client
from scripts.support.crds import CRDS, MERGE, build_crd
from scripts.support.waiting import wait_until

NAMESPACE = "/api/v1/namespaces/sample"
KITES = "/apis/example.com/v1/namespaces/sample/kites"
SPEC = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
OBJECTS = [
    ("/api/v1/namespaces", {"metadata": {"name": "sample"}}),
    (f"{NAMESPACE}/configmaps", {"metadata": {"name": "a"}, "data": {"text": "it's é\n"}, "binaryData": {"b": "AP8="}}),
    (f"{NAMESPACE}/secrets", {"metadata": {"name": "a"}, "stringData": {"word": "sample"}}),
    (CRDS, build_crd("kite", {"spec": SPEC})),
    (KITES, {"apiVersion": "example.com/v1", "kind": "Kite", "metadata": {"name": "a"}, "spec": {"n": 2**62 + 1}}),
    (KITES, {"apiVersion": "example.com/v1", "kind": "Kite", "metadata": {"name": "gone"}}),
]
POD = {"metadata": {"name": "a"}, "spec": {"containers": [{"name": "c", "image": "i"}], "hostnameOverride": "abc"}}
INITIAL = (
    *(f"rbac.authorization.k8s.io/v1/{name}" for name in ("clusterroles", "clusterrolebindings")),
    *(
        f"rbac.authorization.k8s.io/v1/namespaces/{namespace}/{name}"
        for namespace in ("kube-system", "kube-public")
        for name in ("roles", "rolebindings")
    ),
    *(f"flowcontrol.apiserver.k8s.io/v1/{name}" for name in ("flowschemas", "prioritylevelconfigurations")),
    "apiregistration.k8s.io/v1/apiservices",
)
"""The collections that every server starts with, which are deleted to keep the samples small."""
COMPACT = """
import asyncio, importlib, importlib.util, pathlib, sys
package = "crdkit.storage" if importlib.util.find_spec("crdkit.storage") else "crdkit.apiserver.storage"
async def compact():
    driver = await importlib.import_module(package + ".sqlite").SqliteDriver.open(pathlib.Path(sys.argv[1]))
    await driver.compact(int(sys.argv[2]))
    await driver.close()
asyncio.run(compact())
"""


@contextmanager
def serving(python: Path, directory: Path, *options: str) -> Iterator[Client]:
    ready = directory / "ready"
    command = [python, "-m", "crdkit", "serve", "--http", "--port=0", "--no-controllers", f"--ready-file={ready}"]
    with subprocess.Popen([*command, f"--data-dir={directory}", *options], cwd=directory) as process:
        try:
            wait_until(ready.exists)
            details = json.loads(ready.read_text())
            with closing(Client(details["url"], details["token"])) as client:
                yield client
        finally:
            process.terminate()


def call(client: Client, method: str, path: str, body: Any = None) -> Any:
    headers = {"Content-Type": MERGE if method == "PATCH" else "application/json"}
    response = client.request(method, path, body and json.dumps(body).encode(), headers)
    assert response.status < 300, response
    return response.body


def fill(client: Client, prefix: str) -> int:
    """Write the objects and their responses, and return the revision at which the initial objects were gone."""
    for collection in INITIAL:
        client.request("DELETE", f"/apis/{collection}")  # An old server lacks some.
    revision = int(call(client, "GET", CRDS)["metadata"]["resourceVersion"])
    has_pods = client.request("GET", "/api/v1/pods").status == 200
    objects = OBJECTS
    if has_pods:
        objects = [*objects, (f"{NAMESPACE}/serviceaccounts", {"metadata": {"name": "default"}})]
        objects.append((f"{NAMESPACE}/pods", POD))
    paths = [f"{path}/{call(client, 'POST', path, body)['metadata']['name']}" for path, body in objects]
    call(client, "PATCH", f"{KITES}/a", {"spec": {"ratio": 0.1, "list": [None, {}]}})
    call(client, "DELETE", f"{KITES}/gone")
    responses = {path: call(client, "GET", path) for path in paths if not path.endswith("gone")}
    Path(f"{prefix}.responses.json").write_text(json.dumps(responses, indent=1) + "\n", encoding="utf-8")
    return revision


def literal(value: Any) -> str:
    if isinstance(value, bytes):
        return f"CAST({literal(value.decode())} AS BLOB)"
    return "'" + value.replace("'", "''") + "'" if isinstance(value, str) else repr(value)


def dump(database: Path, file: str) -> None:
    """Write the SQL that creates a database again. Unlike with ``iterdump``, the values are readable."""
    with closing(sqlite3.connect(database)) as connection:
        pragmas = ("journal_mode", "user_version")
        lines = [f"PRAGMA {name} = {connection.execute(f'PRAGMA {name}').fetchone()[0]};" for name in pragmas]
        lines += [f"{sql};" for (sql,) in connection.execute("SELECT sql FROM sqlite_master")]
        for table in ("compaction", "entries"):
            rows = connection.execute(f"SELECT * FROM {table}")
            lines += [f"INSERT INTO {table} VALUES ({', '.join(map(literal, row))});" for row in rows]
    Path(file).write_text("\n".join(lines) + "\n", encoding="utf-8")


def write_sqlite(python: Path, directory: Path, prefix: str) -> None:
    with serving(python, directory) as client:
        revision = fill(client, prefix)
    subprocess.run([python, "-c", COMPACT, directory / "store", str(revision)], cwd=directory, check=True)
    dump(directory / "store/state.db", f"{prefix}.sql")


async def read_all(store: etcd.Etcd) -> list[dict[str, str]]:
    driver = await EtcdDriver.open(store.settings(compacts=False))
    entries = (await driver.read("")).entries
    await driver.close()
    return [{"key": entry.key, "value": entry.value.decode()} for entry in entries]


def write_etcd(python: Path, directory: Path, prefix: str) -> None:
    with etcd.running() as store:
        option = f"--etcd-endpoints={store.endpoint}"
        with serving(python, directory, option) as client:
            fill(client, prefix)
        subprocess.run([python, "-m", "crdkit", "storage", "backup", "backup", option], cwd=directory, check=True)
        pairs = asyncio.run(read_all(store))
    Path(f"{prefix}.jsonl").write_text("".join(json.dumps(pair) + "\n" for pair in pairs), encoding="utf-8")
    dump(directory / "backup", f"{prefix}.backup.sql")


if __name__ == "__main__":
    store_kind, checkout, output = sys.argv[1:]
    with tempfile.TemporaryDirectory() as scratch:
        write = {"sqlite": write_sqlite, "etcd": write_etcd}[store_kind]
        write(Path(checkout).absolute() / ".venv/bin/python", Path(scratch), output)
