"""The choice of a release's Go modules."""

import pytest

from scripts.control_plane import modules

PUBLISHED = ["v1.37.0-rc.1", "v1.37.0", "v1.37.1", "v1.38.0-beta.0", "v1.38.0-rc.0", "v1.39.0-alpha.1"]


@pytest.fixture(autouse=True)
def published(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(modules, "_published", lambda _: PUBLISHED)


@pytest.mark.parametrize(
    ("version", "release"),
    [
        ("v1.37.0", "1.37.0"),
        ("1.37", "1.37.1"),
        ("latest", "1.37.1"),
        ("1.38", "1.38.0-rc.0"),
        ("1.38.0-rc.0", "1.38.0-rc.0"),
    ],
)
def test_candidate_is_chosen_only_by_name_or_without_a_final_release(version: str, release: str) -> None:
    assert modules.resolve(version) == release


@pytest.mark.parametrize("version", ["1.39", "1.38.0-beta.0"])
def test_alpha_and_beta_are_rejected(version: str) -> None:
    with pytest.raises(SystemExit, match=version):
        modules.resolve(version)


def test_error_of_an_old_go_says_how_to_choose_a_newer_one() -> None:
    message = "go: k8s.io/kubernetes@v1.38.0-rc.0 requires go >= 1.27.0 (running go 1.26.4; GOTOOLCHAIN=local)"
    assert modules.explain_go_error(message).endswith("export GOTOOLCHAIN=go1.27.0")
    assert modules.explain_go_error("go: not found") == "go: not found"


def test_error_for_a_missing_release_points_to_its_candidate() -> None:
    message = "go: k8s.io/kubernetes@v1.38.0: reading the module: 404 Not Found"
    assert modules.explain_go_error(message).endswith("the version 1.38 selects it.")
