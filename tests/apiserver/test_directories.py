"""Default directories and private files."""

import sys
from pathlib import Path

import pytest

from crdkit.apiserver.directories import default_cache_directory, default_data_directory


@pytest.mark.skipif(sys.platform != "linux", reason="XDG directories")
def test_linux_defaults(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.delenv("XDG_DATA_HOME", raising=False)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    assert default_data_directory() == Path.home() / ".local/share/crdkit"
    assert default_cache_directory() == tmp_path / "crdkit"
