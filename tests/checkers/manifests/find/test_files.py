"""Finding files without leaving the checkout."""

import os
from pathlib import Path

import pytest

from crdkit.checkers.manifests.find.files import Checkout, Listing, new_path
from crdkit.checkers.manifests.parse.documents import NoInput
from tests.support.checkers.repository import needs_links, write

pytestmark = needs_links


def test_checkout_is_the_nearest_repository_or_else_the_working_directory(tmp_path: Path) -> None:
    write({"outer/.git": "", "outer/inner/.git": ""})
    Path("outer/link").symlink_to("inner")
    assert Checkout.around("outer/inner/a/b") == (Path("outer/inner").absolute(), True)
    assert Checkout.around("outer/link/a") == (Path("outer").absolute(), True)
    assert Checkout.around("other/a") == (Path.cwd(), False)
    assert Checkout.around("../token") == (tmp_path / "token", False)


@pytest.mark.parametrize(
    ("path", "is_repository", "is_allowed"),
    [
        ("a", True, True),
        ("../token", True, False),
        ("../token", False, True),
        ("out", True, False),
        ("out", False, False),
    ],
)
def test_check(path: str, *, is_repository: bool, is_allowed: bool) -> None:
    Path("out").symlink_to("../token")
    try:
        Checkout(Path.cwd(), is_repository).check(path)
    except NoInput:
        assert not is_allowed
    else:
        assert is_allowed


@pytest.mark.parametrize("path", [".", "a.yaml", "*.yaml"])
def test_manifest_that_is_a_link_out_of_the_checkout_is_rejected(path: str) -> None:
    Path("a.yaml").symlink_to("../token")
    with pytest.raises(NoInput, match="leads out of the checkout"):
        Listing([path])


def test_every_entry_is_found_or_skipped() -> None:
    write(
        dict.fromkeys(
            ("z/a.JSON", "z.yml", "Kustomization", "a.txt", ".hidden/a.yaml", ".git/a.yaml", ".crdkit.yaml"), ""
        )
    )
    os.mkfifo("pipe.yaml")
    Path("link").symlink_to("z")
    listing = Listing(["."])
    assert list(listing.found.values()) == ["Kustomization", "z.yml", "z/a.JSON"]
    details = {name: cause.detail for name, cause in listing.skipped.items()}
    assert details == {".hidden": "hidden", "a.txt": "not YAML or JSON", "pipe.yaml": "not a regular file"}


@needs_links
def test_a_link_to_another_repository_does_not_make_that_the_checkout() -> None:
    write({"../other/repository/.git/HEAD": "", "../other/repository/a.yaml": "a: b"})
    Path("link").symlink_to("../other")
    with pytest.raises(NoInput, match="leads out of the checkout"):
        Listing(["*/*/a.yaml"])


@pytest.mark.parametrize("name", [".git", ".GIT", "a/.git. ", "GIT~1"])
def test_no_spelling_of_the_git_directory_is_in_the_checkout(name: str) -> None:
    assert not Checkout.around(".").contains(f"{name}/config")


def test_parent_of_a_link_must_be_in_the_checkout_by_name_too() -> None:
    write({"a/b/c/d": "", "a/token": ""})
    Path("link").symlink_to("a/b")
    assert Checkout.around(".").contains("link/../token")
    assert not Checkout.around(".").contains("link/../../token")


@pytest.mark.parametrize("name", ["link/a", "link/new/a", "../a", "a/../../a", "/a", "."])
def test_a_new_file_is_not_created_through_a_link_or_outside(name: str) -> None:
    Path("link").symlink_to("..")
    with pytest.raises(OSError, match=r"below a link|leads out"):
        new_path(Path.cwd(), name)
    assert not Path("../new").exists()


def test_a_new_file_replaces_a_link() -> None:
    Path("link").symlink_to("../token")
    new_path(Path.cwd(), "link").write_text("new")
    assert Path("../token").read_text() == "s3cret"


def test_a_pipe_can_be_named() -> None:
    reading, writing = os.pipe()
    try:
        assert list(Listing([f"/dev/fd/{reading}"]).found.values()) == [f"/dev/fd/{reading}"]
    finally:
        os.close(reading)
        os.close(writing)


def test_a_path_that_cannot_be_resolved_is_not_in_the_checkout() -> None:
    Path("loop").symlink_to("loop")
    Path("self").symlink_to(".")
    write({"a": ""})
    checkout = Checkout.around(".")
    assert not any(map(checkout.contains, ("loop", "a" * 300, "self/" * 100 + "a")))
    assert checkout.contains("gone/a")


@pytest.mark.parametrize(
    ("links", "path"),
    [
        ({"x": "gone/../x/a"}, "x/f.yaml"),
        ({"loop": "loop", "x": "gone/../loop/../y", "y": "gone/../loop/../x"}, "x/f.yaml"),
        ({"loop": "loop", "x": "gone/../loop/../out", "out": ".."}, "x"),
    ],
)
def test_a_loop_behind_a_missing_directory_is_not_in_the_checkout(links: dict[str, str], path: str) -> None:
    for name, target in links.items():
        Path(name).symlink_to(target)
    assert not Checkout.around(".").contains(path)


def test_a_link_to_a_repository_in_the_working_directory_has_its_limits() -> None:
    write({"src/repository/.git": ""})
    Path("link").symlink_to("src/repository")
    assert Checkout.around("link/a") == (Path("src/repository").absolute(), True)
