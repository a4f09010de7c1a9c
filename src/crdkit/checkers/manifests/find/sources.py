"""Reads manifests from files, directories, URLs and clusters as they are. `loading` also renders local ones."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from crdkit.apimachinery.gocompat import json
from crdkit.checkers.manifests.find import files
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import Input, NoInput

if TYPE_CHECKING:
    from crdkit.checkers.remote.client import Client

CLUSTER: Final = "cluster:"
"""The prefix of a source that stands for a cluster's CRDs. The name of a kubeconfig context may follow."""
_TIMEOUT_SECONDS: Final = 30
_TOTAL_SECONDS: Final = 300


class NotFound(NoInput):
    """A URL responded with 404."""


def is_remote(source: str) -> bool:
    """Return whether a manifest location is an HTTP(S) URL or ``cluster:[CONTEXT]``, rather than a local path."""
    return source.startswith(("https://", "http://", CLUSTER))


def read_source(source: str) -> list[Input]:
    """Read and parse a file, directory, glob, ``-``, URL or ``cluster:[CONTEXT]``. Raises `NoInput` if unreadable."""
    return [item for name, data in fetch(source) for item in documents.parse(data, name)]


def fetch(source: str) -> Iterator[tuple[str, bytes]]:
    """Yield the name and content of each file in a source. Raises `NoInput` if it cannot be read.

    A source is a file, a directory, a glob pattern, ``-``, an HTTP(S) URL or ``cluster:[CONTEXT]``.
    """
    if source.startswith(CLUSTER):
        yield from fetch_objects(
            source, "apiextensions.k8s.io/v1", "CustomResourceDefinition", "customresourcedefinitions"
        )
    elif is_remote(source):
        yield source, download(source)
    else:
        try:
            for file in files.expand_paths([source]):
                yield "<stdin>" if file == documents.STDIN else file, documents.read_bytes(file)
        except OSError as error:
            raise NoInput(f"cannot read {error.filename}: {error.strerror}") from error


def download(url: str) -> bytes:
    """Return the content at a URL. Raises `NotFound` or another `NoInput`."""
    import httpx2  # noqa: PLC0415 (most runs read only files)

    content = bytearray()
    deadline = time.monotonic() + _TOTAL_SECONDS
    try:
        with httpx2.stream("GET", url, follow_redirects=True, timeout=_TIMEOUT_SECONDS) as response:
            if not response.is_success:
                error_class = NotFound if response.status_code == 404 else NoInput
                raise error_class(f"cannot read {url}: HTTP {response.status_code}")
            for chunk in response.iter_bytes():
                content += chunk
                if len(content) > documents.MAX_BYTES:
                    raise NoInput(f"cannot read {url}: larger than {documents.MAX_BYTES} bytes")
                if time.monotonic() > deadline:
                    raise NoInput(f"cannot read {url}: timed out after {_TOTAL_SECONDS} seconds")
    except httpx2.InvalidURL, UnicodeError:  # The message may quote part of a password as the port or the host.
        raise NoInput(f"cannot read {url}: the URL is malformed") from None
    except httpx2.HTTPError as error:
        raise NoInput(f"cannot read {url}: {error}") from error
    return bytes(content)


def fetch_objects(source: str, api_version: str, kind: str, plural: str) -> Iterator[tuple[str, bytes]]:
    """List the objects of a kind in a live cluster, yielding a display name and the JSON of each.

    ``source`` is ``cluster:[CONTEXT]``. Reports show the display name, such as ``cluster:prod/web``, in place of a
    file name. Raises `NoInput` if the request fails.
    """
    type_meta = {"apiVersion": api_version, "kind": kind}
    with connect(source, plural) as cluster:
        for obj in cluster.list(f"/apis/{api_version}/{plural}"):
            yield f"{source}/{obj['metadata']['name']}", json.encode(type_meta | obj)


@contextlib.contextmanager
def connect(source: str, wanted: str) -> Iterator[Client]:
    """Provide a client for ``cluster:[CONTEXT]``. Its errors become a `NoInput` that names the ``wanted`` resource."""
    from crdkit.checkers.remote import client, kubeconfig  # noqa: PLC0415 (most runs read only files)

    try:
        config = kubeconfig.find_context(source.removeprefix(CLUSTER))
        with contextlib.closing(client.Client(config)) as cluster:
            yield cluster
    except (kubeconfig.ConfigError, client.ApiError, client.Unreachable) as error:
        raise NoInput(f"cannot list the cluster's {wanted}: {error}") from error
