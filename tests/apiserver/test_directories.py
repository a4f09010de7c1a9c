"""Default directories and private files."""

from __future__ import annotations

import sys
from pathlib import Path

import pytest

from crdkit.apiserver.directories import default_cache_directory, default_data_directory, write_private


@pytest.mark.skipif(sys.platform != "linux", reason="XDG directories")
def test_linux_defaults(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.delenv("XDG_DATA_HOME", raising=False)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    assert default_data_directory() == Path.home() / ".local/share/crdkit"
    assert default_cache_directory() == tmp_path / "crdkit"


def test_failed_write_names_the_file_and_keeps_the_old_content(tmp_path: Path) -> None:
    resource = pytest.importorskip("resource")
    path = tmp_path / "kubeconfig"
    write_private(path, b"old")
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (0, limits[1]))  # like a full disk, this fails in write()
    try:
        with pytest.raises(OSError, match="File too large") as error:
            write_private(path, b"new")
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)
    assert (error.value.filename, path.read_bytes(), list(tmp_path.iterdir())) == (str(path), b"old", [path])
