"""The variables that keep tools on their own files: as a table, and as the installed tools see them."""

import os
import shlex
import shutil
import subprocess
import sys
import sysconfig
from pathlib import Path

import pytest

from crdkit.isolation.tools import ROWS, variables
from tests.support.programs import HELM_3, HELM_4
from tests.support.requirements import Requirement

BOTH = {
    "XDG_CACHE_HOME": "/h/.cache",
    "XDG_CONFIG_HOME": "/h/.config",
    "XDG_DATA_HOME": "/h/.local/share",
    "XDG_STATE_HOME": "/h/.local/state",
    "GOPATH": "/h/go",
    "CARGO_HOME": "/h/.cargo",
    "RUSTUP_HOME": "/h/.rustup",
    "MAVEN_USER_HOME": "/h/.m2",
    "NPM_CONFIG_CACHE": "/h/.npm",
    "PYTHONUSERBASE": "/h/.local",
    "ASDF_DATA_DIR": "/h/.asdf",
    "GOENV_ROOT": "/h/.goenv",
    "GOENV_GOPATH_PREFIX": "/h/go",
    "PYENV_ROOT": "/h/.pyenv",
    "SDKMAN_DIR": "/h/.sdkman",
    "VOLTA_HOME": "/h/.volta",
    "KREW_ROOT": "/h/.krew",
    "GNUPGHOME": "/h/.gnupg",
    "DOCKER_CONFIG": "/h/.docker",
    "AZURE_CONFIG_DIR": "/h/.azure",
    "CLOUDSDK_CONFIG": "/h/.config/gcloud",
}
DEFAULTS = {
    "linux": BOTH | {"GOENV": "/h/.config/go/env"},
    "macos": {
        **BOTH,
        "GOENV": "/h/Library/Application Support/go/env",
        "GOCACHE": "/h/Library/Caches/go-build",
        "PIP_CACHE_DIR": "/h/Library/Caches/pip",
        "HELM_CACHE_HOME": "/h/Library/Caches/helm",
        "HELM_CONFIG_HOME": "/h/Library/Preferences/helm",
        "HELM_DATA_HOME": "/h/Library/helm",
        "MISE_CACHE_DIR": "/h/Library/Caches/mise",
    },
}
FILES = {
    "NPM_CONFIG_GLOBALCONFIG": "/h/.npmrc",
    "PIP_CONFIG_FILE": "/h/.pip/pip.conf",
    "CONDARC": "/h/.condarc",
    "ASDF_CONFIG_FILE": "/h/.asdfrc",
    "NETRC": "/h/.netrc",
    "AWS_CONFIG_FILE": "/h/.aws/config",
    "AWS_SHARED_CREDENTIALS_FILE": "/h/.aws/credentials",
    "GOOGLE_APPLICATION_CREDENTIALS": "/h/.config/gcloud/application_default_credentials.json",
}
PIP_LEGACY = "/h/.pip/pip.conf"
PIP_USUAL = "/h/.config/pip/pip.conf"
PIP_LIBRARY = "/h/Library/Application Support/pip/pip.conf"
PIP_SETTING = b"[global]\ntimeout = 7\n"

on_both_systems = pytest.mark.parametrize("system", DEFAULTS)


def variables_on(system, environment, files):
    return variables(environment, Path("/h"), files.get, is_macos=system == "macos")


@on_both_systems
@pytest.mark.parametrize("environment", [{}, {row.variable: "" for row in ROWS}], ids=["unset", "empty"])
def test_directories_are_always_kept(system, environment):
    assert variables_on(system, environment, {}) == DEFAULTS[system]


@on_both_systems
def test_files_are_kept_if_they_exist(system):
    assert variables_on(system, {}, dict.fromkeys(FILES.values(), b"")) == DEFAULTS[system] | FILES


@on_both_systems
def test_no_variable_of_the_user_is_replaced(system):
    assert variables_on(system, {row.variable: "/mine" for row in ROWS}, dict.fromkeys(FILES.values(), b"")) == {}


@on_both_systems
def test_no_variable_leads_to_a_kubeconfig(system):
    for name, path in variables({}, Path("/h"), lambda _: b"", is_macos=system == "macos").items():
        assert "kube" not in f"{name}{path}".lower()
        assert not Path("/h/.kube/config").is_relative_to(path)


CHANGES = {
    "xdg-config": ("linux", {"XDG_CONFIG_HOME": "/x"}, {}, {"GOENV": "/x/go/env"}),
    "xdg-config-on-macos": ("macos", {"XDG_CONFIG_HOME": "/x"}, {}, {"HELM_CONFIG_HOME": None}),
    "xdg-data-on-macos": ("macos", {"XDG_DATA_HOME": "/x"}, {PIP_LIBRARY: PIP_SETTING}, {"HELM_DATA_HOME": None}),
    "xdg-cache-on-macos": (
        "macos",
        {"XDG_CACHE_HOME": "/x"},
        {},
        {"HELM_CACHE_HOME": None, "MISE_CACHE_DIR": None, "PIP_CACHE_DIR": None},
    ),
    "go-path": ("linux", {}, {"/h/.config/go/env": b"GOFLAGS=-v\nGOPATH=/x\n"}, {"GOPATH": None}),
    "go-empty-path": ("linux", {}, {"/h/.config/go/env": b"GOPATH=\nGOFLAGS=-v\n"}, {}),
    "go-other-file": ("macos", {"GOENV": "/x"}, {"/x": b"GOCACHE=/y\n"}, {"GOCACHE": None}),
    "npm-lower-case": ("linux", {"npm_config_cache": "/x"}, {}, {"NPM_CONFIG_CACHE": None}),
    "npm-other-file": (
        "linux",
        {"npm_config_userconfig": "/x"},
        {"/x": b"cache = /y\n"},
        {"NPM_CONFIG_CACHE": None},
    ),
    "npm-other-keys": (
        "linux",
        {},
        {"/h/.npmrc": b"; cache=/x\ncache-min=1\n"},
        {"NPM_CONFIG_GLOBALCONFIG": "/h/.npmrc"},
    ),
    "only-npm-ignores-case": ("linux", {"gopath": "/x"}, {}, {}),
    "pip-follows-xdg": ("linux", {}, {PIP_USUAL: PIP_SETTING, PIP_LEGACY: PIP_SETTING}, {}),
    "pip-usual-on-macos": ("macos", {}, {PIP_USUAL: b"", PIP_LEGACY: b""}, {"PIP_CONFIG_FILE": PIP_USUAL}),
    "pip-library-on-macos": ("macos", {}, {PIP_LIBRARY: b"", PIP_USUAL: b""}, {"PIP_CONFIG_FILE": PIP_LIBRARY}),
    "pip-follows-xdg-on-macos": (
        "macos",
        {"XDG_DATA_HOME": "/x"},
        {"/x/pip/pip.conf": b"[global]\ncache_dir: /y\n", PIP_USUAL: b"", PIP_LEGACY: b""},
        {"HELM_DATA_HOME": None, "PIP_CACHE_DIR": None},
    ),
    "pip-no-cache-setting": (
        "macos",
        {},
        {PIP_LEGACY: b"[global]\nno-cache-dir = true\n"},
        {"PIP_CONFIG_FILE": PIP_LEGACY, "PIP_CACHE_DIR": None},
    ),
    "pip-no-cache-variable": ("macos", {"PIP_NO_CACHE_DIR": "1"}, {}, {"PIP_CACHE_DIR": None}),
    "gcloud-elsewhere": ("linux", {"CLOUDSDK_CONFIG": "/x"}, {"/x/application_default_credentials.json": b"{}"}, {}),
}


@pytest.mark.parametrize(("system", "environment", "files", "changes"), CHANGES.values(), ids=CHANGES)
def test_choices_of_the_user_are_respected(system, environment, files, changes):
    expected = {name: path for name, path in (DEFAULTS[system] | changes).items() if path and name not in environment}
    assert variables_on(system, environment, files) == expected


def read(path):
    return Path(path).read_bytes() if Path(path).is_file() else None


def assert_same_output(directory, command, files, given):
    """Run a command in a home with ``files``, and then in an empty one. Its output must depend on the first."""
    home, empty = directory / "mine", directory / "empty"
    home.mkdir()
    empty.mkdir()
    for name, text in files.items():
        (home / name).parent.mkdir(parents=True, exist_ok=True)
        (home / name).write_text(text, encoding="utf-8")
    environment = {"PATH": PATH, "NPM_CONFIG_UPDATE_NOTIFIER": "false", "RUSTUP_AUTO_INSTALL": "0", **given}

    def output(more):
        return subprocess.check_output(command, env=environment | more, cwd=directory, text=True, timeout=60)

    kept = variables(environment, home, read, is_macos=sys.platform == "darwin")
    expected = output({"HOME": str(home)})
    assert "mine" in expected
    assert output({"HOME": str(empty), **kept}) == expected


def case(id, command, files=None, **given):
    program, *arguments = shlex.split(command)
    path = shutil.which(program, path=PATH)
    requirement = {"go": Requirement.GO, "cargo": Requirement.CARGO}.get(program)
    mark = requirement.skip_unless(path) if requirement else pytest.mark.skipif(not path, reason=f"needs {program}")
    return pytest.param([path, *arguments], files or {}, given, id=id, marks=mark)


PATH = os.pathsep.join([sysconfig.get_path("scripts"), os.environ["PATH"]])
GO = "go env GOENV GOPATH GOMODCACHE GOBIN GOCACHE GOPRIVATE"
GO_FILE = "Library/Application Support/go/env" if sys.platform == "darwin" else ".config/go/env"
NPM = "npm config get cache init-author-name"
PIP_FILE = "[global]\ncache-dir = /mine\n"
TOOLCHAINS = os.environ.get("RUSTUP_HOME") or str(Path.home() / ".rustup")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "files", "given"),
    [
        case("go", GO),
        case("go-settings", GO, {GO_FILE: "GOPATH=/a\nGOCACHE=/b\nGOPRIVATE=mine.example\n"}),
        case("go-module-cache", GO, {GO_FILE: "GOMODCACHE=/a\nGOBIN=/b\nGOPATH=\n"}),
        case("cargo", "cargo --list", {".cargo/config.toml": '[alias]\nmine = "check"\n'}, RUSTUP_HOME=TOOLCHAINS),
        case("rustup", "rustup show home"),
        case("npm", NPM, {".npmrc": "init-author-name=me\n"}),
        case("npm-setting", NPM, {".npmrc": "cache=mine\n"}),
        case("npm-variable", NPM, npm_config_cache="mine"),
        case("python", "python -c 'import site; print(site.getuserbase())'"),
        case("pip", "pip cache dir"),
        case("pip-settings", "pip cache dir", {".config/pip/pip.conf": PIP_FILE}),
        case("pip-legacy", "pip cache dir", {".pip/pip.conf": PIP_FILE}),
        case(
            "pip-both", "pip cache dir", {".config/pip/pip.conf": PIP_FILE, ".pip/pip.conf": "[global]\ncache-dir=/a"}
        ),
        case("uv-cache", "uv cache dir"),
        case("uv-pythons", "uv python dir"),
        case("uv-settings", "uv cache dir", {".config/uv/uv.toml": 'cache-dir = "/mine"\n'}),
        case("conda", "micromamba config list channels", {".condarc": "channels: [mine]\n"}),
        case("pyenv", "pyenv root"),
        case("git-xdg", "git config user.name", {".config/git/config": "[user]\nname = mine\n"}),
        case("gnupg", "gpgconf --list-dirs homedir"),
        case("docker", "docker context show", {".docker/config.json": '{"currentContext": "mine"}'}),
    ],
)
def test_tool_finds_its_files_from_an_empty_home(tmp_path, command, files, given):
    assert_same_output(tmp_path, command, files, given)


@pytest.mark.parametrize("helm", [HELM_3, HELM_4])
@pytest.mark.parametrize("given", [{}, {"XDG_CACHE_HOME": "/x"}], ids=["default", "xdg"])
def test_helm_finds_its_files_from_an_empty_home(tmp_path, helm, given):
    assert_same_output(tmp_path, [helm, "env"], {}, given)
