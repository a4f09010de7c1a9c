"""The Kubernetes version that ``crdkit envtest`` takes from a project."""

import os
from pathlib import Path

import pytest

from crdkit.apimachinery.meta.version import DEFAULT, SUPPORTED
from crdkit.testing.envtest.project_version import find, resolve_selector

GO_MOD = "module example.com/a\n\nrequire (\n\tk8s.io/api v0.35.2 // indirect\n\tk8s.io/apimachinery v0.33.0\n)\n"
FROM_GO_MOD = ("1.35", "from k8s.io/api in go.mod")
UNSURE = ("1.35", "from k8s.io/api in go.mod; cannot tell which version the Makefile uses")
RECIPE = "\ntest:\n\techo $(ENVTEST_VERSION) ${KUBEBUILDER_ASSETS_VERSION} $(ENVTEST_KUBERNETES_VERSION:v%=%)\n"
UNKNOWN = (str(DEFAULT), "by default; cannot tell the project's version, so pass --kube-version")


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.delenv("ENVTEST_K8S_VERSION", raising=False)
    directory = tmp_path / "project"
    (directory / ".git").mkdir(parents=True)
    (directory / "go.mod").write_text(GO_MOD)
    return directory


@pytest.mark.parametrize(
    ("selector", "version"),
    [
        *((selector, "1.34") for selector in ("1.34", "v1.34", "1.34.x", "1.34.*", "1.34.x!", "1.34!", "~1.34")),
        *((selector, "1.34") for selector in ("~1.34.2", "<1.35", "<1.35.x", "<1.35.0", "<=1.34", "<=1.34.*!")),
        *((selector, "1.34.2") for selector in ("1.34.2", "1.34.2!", "<=1.34.2", "<1.34.3", "v1.34.2+k3s1")),
        *((selector, str(SUPPORTED[-1])) for selector in ("latest", "latest-on-disk", "<2.0")),
        ("~1.34.99", "1.34.99"),
        ("1.99.0-alpha.1", "1.99.0"),
    ],
)
def test_every_selector_of_setup_envtest_is_accepted(selector: str, version: str) -> None:
    assert resolve_selector(selector) == version


def test_the_sources_have_an_order(project: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    command = ["make", "test", "ENVTEST_K8S_VERSION=1.33.2"]
    assert find(None, [], project) == FROM_GO_MOD
    (project / "Makefile").write_text("ENVTEST_K8S_VERSION ?= 1.34\n")
    monkeypatch.setenv("ENVTEST_K8S_VERSION", "")
    assert find(None, [], project) == ("1.34", "from ENVTEST_K8S_VERSION in Makefile")
    monkeypatch.setenv("ENVTEST_K8S_VERSION", "1.33.x!")
    assert find(None, [], project) == ("1.33", "from ENVTEST_K8S_VERSION in the environment")
    assert find(None, command, project) == ("1.33.2", "from ENVTEST_K8S_VERSION in the command")
    assert find("1.37", command, project) == ("1.37", "from --kube-version")


def test_a_variable_that_is_not_a_version_is_an_error(project: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("ENVTEST_K8S_VERSION", "stable")
    with pytest.raises(
        ValueError, match="ENVTEST_K8S_VERSION in the environment: 'stable' is not a Kubernetes version"
    ):
        find(None, [], project)


@pytest.mark.parametrize(
    "makefile",
    [
        "ENVTEST_K8S_VERSION=1.34.1",
        "export ENVTEST_K8S_VERSION := 1.34.1 # or 1.33\r\n",
        'override ENVTEST_K8S_VERSION ?= "1.34.1"',
        "# ENVTEST_K8S_VERSION = 1.33\nOLD_ENVTEST_K8S_VERSION = 1.33\nENVTEST_K8S_VERSION = \\\n  1.34.1",
        "ifndef ENVTEST_K8S_VERSION\n\tENVTEST_K8S_VERSION = 1.34.1\nendif",
        "test: ENVTEST_K8S_VERSION = 1.34.1",
        "ENVTEST_K8S_VERSION = 1.34.1\ntest:\n\tENVTEST_K8S_VERSION=$(ENVTEST_K8S_VERSION) hack/test.sh",
    ],
)
def test_a_literal_in_the_makefile_is_used(project: Path, makefile: str) -> None:
    (project / "Makefile").write_text(makefile)
    assert find(None, [], project) == ("1.34.1", "from ENVTEST_K8S_VERSION in Makefile")


@pytest.mark.parametrize(
    ("makefile", "expected"),
    [
        ("ENVTEST_K8S_VERSION ?= $(shell go list -m k8s.io/api | cut -d. -f2; touch ran)", FROM_GO_MOD),
        ("ENVTEST_K8S_VERSION ?= $(shell v='$(call gomodver,k8s.io/api)'; \\\n  echo $$v)", FROM_GO_MOD),
        ("ENVTEST_K8S_VERSION != touch ran", UNSURE),
        ("ENVTEST_K8S_VERSION = $(KUBE_VERSION)\nKUBE_VERSION = 1.33", UNSURE),
        ("ifdef OLD\nENVTEST_K8S_VERSION = 1.33\nelse\nENVTEST_K8S_VERSION = 1.34\nendif", UNSURE),
        ("test:\n\tsetup-envtest use 1.33", UNSURE),
    ],
)
def test_any_other_makefile_is_not_evaluated(project: Path, makefile: str, expected: tuple[str, str]) -> None:
    (project / "Makefile").write_text(makefile)
    assert find(None, [], project) == expected
    assert not (project / "ran").exists()


@pytest.mark.parametrize(
    ("makefile", "expected"),
    [
        (
            "KUBEBUILDER_ENVTEST_KUBERNETES_VERSION ?= 1.34.1\nASSETS = $(KUBEBUILDER_ENVTEST_KUBERNETES_VERSION)",
            ("1.34.1", "from KUBEBUILDER_ENVTEST_KUBERNETES_VERSION in Makefile"),
        ),
        ("ENVTEST_VERSION ?= 1.34.x", ("1.34", "from ENVTEST_VERSION in Makefile")),
        ("KUBEBUILDER_ASSETS_VERSION := v1.34.1", ("1.34.1", "from KUBEBUILDER_ASSETS_VERSION in Makefile")),
        ("ENVTEST_KUBERNETES_VERSION ?= latest", (str(SUPPORTED[-1]), "from ENVTEST_KUBERNETES_VERSION in Makefile")),
        ("ENVTEST_VERSION = v0.24.1\nENVTEST_K8S_VERSION = 1.34", ("1.34", "from ENVTEST_K8S_VERSION in Makefile")),
        ("ENVTEST_VERSION ?= $(shell version)\nENVTEST_K8S_VERSION ?= $(shell go list -m k8s.io/api)", FROM_GO_MOD),
        *((f"ENVTEST_VERSION ?= {value}", UNSURE) for value in ("latest", "release-0.24", "v0.24.1", "v1.0.0")),
        ("ENVTEST_GO_VERSION = 1.26\nSETUP_ENVTEST_VERSION = 1.34\nKIND_K8S_VERSION = 1.34", UNSURE),
        ("ENVTEST_VERSION = 1.33\nENVTEST_K8S_VERSION = 1.34", UNSURE),
        ("ENVTEST_BIN_VERSION = 1.33", UNSURE),  # The recipe does not use it.
        ("ifdef OLD\nENVTEST_VERSION = 1.33\nelse\nENVTEST_VERSION = $(NEW)\nendif", UNSURE),
    ],
)
def test_a_pin_may_have_another_name(project: Path, makefile: str, expected: tuple[str, str]) -> None:
    (project / "Makefile").write_text(makefile + RECIPE)
    assert find(None, [], project) == expected


def test_a_pin_with_another_name_can_be_overridden(project: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (project / "Makefile").write_text(f"ENVTEST_VERSION ?= 1.34.x{RECIPE}")
    assert find(None, ["make", "ENVTEST_VERSION=1.33"], project) == ("1.33", "from ENVTEST_VERSION in the command")
    monkeypatch.setenv("ENVTEST_VERSION", "1.36")
    assert find(None, [], project) == ("1.36", "from ENVTEST_VERSION in the environment")
    (project / "Makefile").write_text("ENVTEST_K8S_VERSION = 1.34")
    assert find(None, [], project) == ("1.34", "from ENVTEST_K8S_VERSION in Makefile")


def test_an_include_may_have_wildcards(project: Path) -> None:
    (project / "make/tools").mkdir(parents=True)
    (project / "make/tools/mod.mk").write_text("KUBEBUILDER_ASSETS_VERSION := v1.34.1")
    (project / "Makefile").write_text(f"-include make/*/mod.mk{RECIPE}")
    assert find(None, [], project) == ("1.34.1", "from KUBEBUILDER_ASSETS_VERSION in make/tools/mod.mk")


@pytest.mark.parametrize(("module_file", "expected"), [("go.mod", FROM_GO_MOD), ("pom.xml", UNKNOWN)])
def test_the_files_of_an_enclosing_module_are_not_read(
    project: Path, module_file: str, expected: tuple[str, str]
) -> None:
    (project / "Makefile").write_text("ENVTEST_K8S_VERSION = 1.33\n")
    (project / "example").mkdir()
    (project / "example" / module_file).write_text(GO_MOD)
    assert find(None, [], project / "example") == expected


def test_included_files_are_read_once_and_only_if_they_are_regular(project: Path) -> None:
    os.mkfifo(project / "pipe")
    (project / "Makefile").write_text("-include missing.mk pipe /dev/zero Makefile\ninclude $(DIR)/a.mk test.mk\n")
    (project / "test.mk").write_bytes(b"# \xff\ninclude ./Makefile\nENVTEST_K8S_VERSION = 1.34\n")
    assert find(None, [], project) == ("1.34", "from ENVTEST_K8S_VERSION in test.mk")


def test_the_search_goes_up_to_the_root_of_the_module(project: Path) -> None:
    package = project / "internal/controller"
    package.mkdir(parents=True)
    (project.parent / "Makefile").write_text("ENVTEST_K8S_VERSION = 1.33\n")
    assert find(None, [], package) == ("1.35", "from k8s.io/api in ../../go.mod")
    (project / "Makefile").write_text("ENVTEST_K8S_VERSION = 1.34\n")
    assert find(None, [], package) == ("1.34", "from ENVTEST_K8S_VERSION in ../../Makefile")
    (project / "internal/Makefile").write_text("test:\n")
    assert find(None, [], package).source.endswith("go.mod; cannot tell which version the Makefile uses")


@pytest.mark.parametrize("arguments", ["-C sub test", "-j2 -Csub", "test --directory=sub", "-f sub/Makefile"])
def test_make_can_be_given_another_makefile(project: Path, arguments: str) -> None:
    (project / "Makefile").write_text("ENVTEST_K8S_VERSION = 1.33\n")
    (project / "sub").mkdir()
    (project / "sub/Makefile").write_text("ENVTEST_K8S_VERSION = 1.34\n")
    assert find(None, ["make", *arguments.split()], project) == ("1.34", "from ENVTEST_K8S_VERSION in sub/Makefile")
    assert find(None, ["./test.sh", *arguments.split()], project).text == "1.33"


@pytest.mark.parametrize(
    ("go_mod", "expected"),
    [
        ("require k8s.io/api v0.35.0-beta.0", FROM_GO_MOD),
        (f"{GO_MOD}exclude (\n\tk8s.io/api v0.33.0\n)", FROM_GO_MOD),
        (f"{GO_MOD}// replace k8s.io/api => k8s.io/api v0.33.0", FROM_GO_MOD),
        (f"{GO_MOD}replace k8s.io/api v0.36.0 => k8s.io/api v0.33.0", FROM_GO_MOD),
        ("require k8s.io/api v0.0.0\nreplace (\n\tk8s.io/api => k8s.io/api v0.35.1\n)", FROM_GO_MOD),
        ("replace k8s.io/api v0.36.0 => example.com/fork/api v1.35.1-fork1\nrequire k8s.io/api v0.36.0", FROM_GO_MOD),
        (f"{GO_MOD}replace k8s.io/api => ../api", UNKNOWN),
        ("require k8s.io/api v0.0.0-20260101000000-0123456789ab", UNKNOWN),
        ("require k8s.io/apimachinery v0.35.0", UNKNOWN),
    ],
)
def test_go_mod_gives_the_minor_release(project: Path, go_mod: str, expected: tuple[str, str]) -> None:
    (project / "go.mod").write_text(go_mod)
    assert find(None, [], project) == expected
