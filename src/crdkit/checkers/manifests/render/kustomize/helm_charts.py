"""Lets kustomize inflate ``helmCharts`` without trusting the kustomization that names them.

kustomize passes the fields of an entry to Helm as they are, so they could be flags that read files or run programs.
"""

import shlex
from collections.abc import Sequence
from pathlib import Path
from typing import Final

from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import mapping_at, string_at
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.manifests.parse.documents import NoInput
from crdkit.checkers.sandbox.executables import Executable

_SCRIPT: Final = """#!/bin/sh
# {version!r}
if [ "$1" = version ]; then echo v3.17.0; exit; fi
if [ "$1" != template ]; then {download}; fi
shift
for argument; do
  case $argument in
    -f|--values|--namespace|--generate-name|--name-template|--api-versions|--kube-version|--include-crds) ;;
    --skip-tests|--no-hooks|--debug|--devel) ;;
    -*|*/../*|../*) echo "crdkit does not pass $argument to Helm" >&2; exit 1 ;;
    "${{0%/*}}"/*|"$TMPDIR"/*) ;;
    /*) echo "$argument leads out of the checkout" >&2; exit 1 ;;
  esac
done
export HELM_CONFIG_HOME="$TMPDIR" HELM_CACHE_HOME="$TMPDIR" HELM_DATA_HOME="$TMPDIR"
exec {helm} template {flags} "$@"
"""
_NO_DOWNLOAD: Final = 'echo "kustomize may not download a chart; name the chart in helmCharts" >&2; exit 1'


def script(helm: Executable, kube: KubeVersion, apis: Sequence[str], *, may_download: bool) -> bytes:
    """Return the shell script that kustomize runs as its ``--helm-command``.

    The script rejects flags that kustomize itself does not use, and paths outside the workspace and ``TMPDIR``. It adds
    the Kubernetes version and ``apis``. It claims to be Helm 3, since most versions of kustomize reject Helm 4. The
    real version is in a comment, because the script is part of the cache key.
    """
    flags = shlex.join([f"--kube-version={kube.git_version}", *(f"--api-versions={api}" for api in apis)])
    path = shlex.quote(str(helm.path))
    download = f'exec {path} "$@"' if may_download else _NO_DOWNLOAD
    return _SCRIPT.format(version=helm.version, helm=path, flags=flags, download=download).encode()


def spelled(mapping: Json, *names: str) -> JsonObject:
    """Return a mapping in which each key that matches one of ``names`` has that case. kustomize ignores case."""
    spellings = {name.casefold(): name for name in names}
    return {spellings.get(key.casefold()) or key: value for key, value in mapping_at(mapping).items()}


def checked(entry: Json) -> JsonObject:
    """Return a chart's entry with its keys in the standard case.

    Raises `NoInput` if the name or the version is absolute or has ``..``, since kustomize builds paths from them.
    """
    settings = spelled(entry, "name", "repo", "version", "chartHome")
    for text in (string_at(settings, "name"), string_at(settings, "version")):
        if ".." in Path(text).parts or Path(text).is_absolute():
            raise NoInput(f"helmCharts: {text} is not a valid name or version")
    return settings
