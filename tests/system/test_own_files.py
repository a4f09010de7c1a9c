"""Which files are replaced and deleted."""

import errno
import os
import re
from pathlib import Path

import pytest

from crdkit.system import own_files, streams

OURS = re.compile(b"ours")
needs_posix = pytest.mark.skipif(os.name != "posix", reason="needs links, pipes and file modes")


def test_only_a_file_with_the_signature_or_an_empty_one_is_touched(tmp_path: Path) -> None:
    path = tmp_path / "file"
    path.touch()
    own_files.write(path, b"ours 1", OURS)
    own_files.write(path, b"theirs", OURS)
    with pytest.raises(FileExistsError, match="crdkit did not create it"):
        own_files.write(path, b"ours 2", OURS)
    own_files.remove(path, OURS)
    assert path.read_bytes() == b"theirs"
    own_files.remove(path, re.compile(b"theirs"))
    assert list(tmp_path.iterdir()) == []


@needs_posix
@pytest.mark.parametrize("name", ["link", "dangling", "pipe", "directory"])
def test_only_a_regular_file_is_touched(name: str, tmp_path: Path) -> None:
    (tmp_path / "target").write_text("old")
    (tmp_path / "link").symlink_to("target")
    (tmp_path / "dangling").symlink_to("nothing")
    (tmp_path / "directory").mkdir()
    os.mkfifo(tmp_path / "pipe")
    with pytest.raises(FileExistsError):
        own_files.write(tmp_path / name, b"new", own_files.ANY)
    own_files.remove(tmp_path / name, own_files.ANY)
    assert (len(list(tmp_path.iterdir())), (tmp_path / "target").read_text()) == (5, "old")


def test_failed_write_names_the_file_and_keeps_the_old_content(tmp_path: Path) -> None:
    resource = pytest.importorskip("resource")
    path = tmp_path / "kubeconfig"
    own_files.write(path, b"old", own_files.ANY)
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (0, limits[1]))  # like a full disk, this fails in write()
    try:
        with pytest.raises(OSError, match="File too large") as error:
            own_files.write(path, b"new", own_files.ANY)
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)
    assert (error.value.filename, path.read_bytes(), list(tmp_path.iterdir())) == (str(path), b"old", [path])


@needs_posix
@pytest.mark.parametrize(("mode", "expected"), [(own_files.PUBLIC, 0o754), (own_files.PRIVATE, 0o600)])
def test_only_a_public_file_keeps_its_mode(mode: int, expected: int, tmp_path: Path) -> None:
    path = tmp_path / "file"
    path.touch()
    path.chmod(0o754)
    own_files.write(path, b"new", own_files.ANY, mode)
    assert path.stat().st_mode & 0o777 == expected


@pytest.mark.skipif(not hasattr(os, "geteuid") or os.geteuid() != 0, reason="needs root")
def test_a_public_file_keeps_its_owner(tmp_path: Path) -> None:
    path = tmp_path / "file"
    path.touch()
    os.chown(path, 1000, 1001)
    own_files.write(path, b"new", own_files.ANY, own_files.PUBLIC)
    assert (path.stat().st_uid, path.stat().st_gid) == (1000, 1001)


@needs_posix
@pytest.mark.parametrize("name", ["../a", "/a", "link/a"])
def test_a_name_cannot_leave_its_directory(name: str, tmp_path: Path) -> None:
    (tmp_path / "link").symlink_to(tmp_path.parent)
    with pytest.raises(OSError, match=r"is not in|is a link"):
        own_files.below(tmp_path, name)


@pytest.fixture
def mount_point(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Return a file that can be neither replaced nor deleted, like one that a container has mounted."""
    path = tmp_path / "file"
    path.write_bytes(b"ours, old")
    unlink = os.unlink

    def busy(*_: object) -> None:
        raise OSError(errno.EBUSY, os.strerror(errno.EBUSY))

    monkeypatch.setattr(os, "replace", busy)
    monkeypatch.setattr(os, "unlink", lambda name, **options: busy() if name == path else unlink(name, **options))
    return path


@needs_posix
@pytest.mark.parametrize("content", [b"ours", b"ours, and much longer"])
def test_a_mount_point_is_overwritten_and_emptied(content: bytes, mount_point: Path) -> None:
    own_files.write(mount_point, content, OURS)
    assert (mount_point.read_bytes(), mount_point.stat().st_mode & 0o777) == (content, 0o600)
    own_files.remove(mount_point, OURS)
    assert (mount_point.read_bytes(), list(mount_point.parent.iterdir())) == (b"", [mount_point])


def test_a_mount_point_on_a_full_disk_keeps_its_content(mount_point: Path) -> None:
    resource = pytest.importorskip("resource")
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)

    def replace() -> None:
        with own_files.replacing(mount_point, OURS) as temporary:
            temporary.write_bytes(b"ours, and much longer")
            resource.setrlimit(resource.RLIMIT_FSIZE, (12, limits[1]))

    try:
        with pytest.raises(OSError, match="File too large"):
            replace()
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)
    assert mount_point.read_bytes() == b"ours, old"


@needs_posix
def test_an_output_to_a_pipe_without_a_reader_fails(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(streams, "READER_SECONDS", 0)
    os.mkfifo(tmp_path / "pipe")
    (tmp_path / "link").symlink_to("pipe")
    with pytest.raises(OSError, match="no program reads from this pipe"):
        own_files.write_output(tmp_path / "pipe", b"new", OURS)
    with pytest.raises(FileExistsError, match="is a link"):
        own_files.write_output(tmp_path / "link", b"new", OURS)
