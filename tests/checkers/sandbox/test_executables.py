"""Helm behind a version manager's shim, and the variables that each step gets."""

import os
import shutil
import subprocess
import tempfile
from pathlib import Path

import pytest

from crdkit.checkers.manifests.options import Sandbox
from crdkit.checkers.sandbox import access, executables, variables
from tests.support.checkers.charts import Repository, chart
from tests.support.checkers.repository import config_map, errors, load, names, needs_links, write
from tests.support.checkers.sandbox import install, needs_sandbox
from tests.support.cli.commands import crdkit
from tests.support.programs import HELM_3, needs_helm, needs_kustomize

pytestmark = [pytest.mark.slow, needs_links]
SHIM = """#!/bin/sh
version=$(cut -d' ' -f2 .tool-versions 2>/dev/null)
case $version in
  path:*) directory=${{version#path:}} ;;
  *) directory=$(cat "$MANAGER_HOME/${{version:-default}}") || exit ;;
esac
{how} "$directory/helm" "$@"
"""
NOTICE = "Rendered without a sandbox (no kernel), so check only input that you trust\n"


@pytest.fixture
def manager(each_helm: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    write(chart() | {"../manager/default": str(each_helm.parent)})
    monkeypatch.setenv("MANAGER_HOME", str(tmp_path / "manager"))
    return tmp_path / "manager"


@pytest.mark.parametrize("how", ["exec", ""])
def test_helm_behind_a_shim_renders(manager: Path, how: str, monkeypatch: pytest.MonkeyPatch) -> None:
    install(manager / "shims", "helm", SHIM.format(how=how), monkeypatch)
    output = crdkit("validate", ".").output
    assert output.startswith("1 object checked, 0 errors")
    assert f"without any flags that {manager}/shims/helm adds" in output


@pytest.mark.parametrize(
    "pin",
    [
        {".tool-versions": "go 1.0\nhelm VERSION"},
        {"mise.toml": "[tools]\nhelm = 'VERSION'"},
        {"mise.toml": '[tools]\n"aqua:helm/helm" = "VERSION"'},
        {"mise.toml": '[tools]\nhelm = "latest"'},
    ],
)
def test_a_shim_gets_the_version_of_the_checkout(
    manager: Path, each_helm: Path, pin: dict[str, str], monkeypatch: pytest.MonkeyPatch
) -> None:
    version = number_of(each_helm).partition("+")[0]
    install(manager / "shims", "helm", SHIM.format(how="exec"), monkeypatch)
    (manager / "default").rename(manager / ("latest" if "latest" in str(pin) else version))
    write({name: text.replace("VERSION", version) for name, text in pin.items()})
    output = crdkit("validate", ".").output
    assert output.startswith("1 object checked, 0 errors")
    assert "pins" not in output


def number_of(helm: Path) -> str:
    return subprocess.check_output([helm, "version", "--template={{.Version}}"], text=True).removeprefix("v")


@pytest.mark.parametrize(("version", "has_shim"), [("3.1.0", True), ("latest", True), ("path:a", True), ("3.1", False)])
def test_another_version_than_the_pinned_one_is_named(
    manager: Path, each_helm: Path, version: str, monkeypatch: pytest.MonkeyPatch, *, has_shim: bool
) -> None:
    if has_shim:
        install(manager / "shims", "helm", SHIM.format(how="exec"), monkeypatch)
    write({".tool-versions": f"helm {version}"})
    result = crdkit("validate", ".")
    assert result.exit_code == 0
    assert result.stderr.endswith(
        f"helm ({number_of(each_helm)}), which may not be the version that .tool-versions pins; install that one,"
        " and if you trust the checkout, put its directory first on the PATH, as 'mise exec -- crdkit' does\n"
    )


def test_a_shim_without_a_version_gives_its_own_reason(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    install(tmp_path / "shims", "helm", '#!/bin/sh\necho "${REASON:-lost}" >&2; exit 1', monkeypatch)
    monkeypatch.setenv("REASON", "no version is set")
    write(chart())
    assert errors(load())["c/Chart.yaml"] == (
        f"'helm template' failed: lost; '{tmp_path}/shims/helm version' failed: no version is set"
        " (if it works in your shell and you trust the input, use --sandbox=off)"
    )


def test_mise_may_neither_install_nor_look_above_its_directory(manager: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    guard = '[ "$MISE_CEILING_PATHS $MISE_AUTO_INSTALL" = "$(dirname "$(pwd -P)") false" ] && exec'
    install(manager / "shims", "helm", SHIM.format(how=guard), monkeypatch)
    (manager / "default").rename(manager / "latest")
    write({".tool-versions": "helm latest"})
    assert names() == ["release-name"]


@needs_sandbox
@needs_kustomize
@pytest.mark.parametrize("version", ["echo v5.0.0; exit", "exit 1"])
def test_a_wrapper_that_the_sandbox_stops_gets_advice_that_works(
    version: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    install(tmp_path / "other", "real", "#!/bin/sh\ncat a.yaml", monkeypatch)
    script = f'#!/bin/sh\nif [ "$1" = version ]; then {version}; fi\nexec {tmp_path}/other/real'
    install(tmp_path / "bin", "kustomize", script, monkeypatch)
    write({"kustomization.yaml": {"resources": ["a.yaml"], "namespace": "a"}, "a.yaml": config_map("a")})
    message = errors(load())["kustomization.yaml"]
    assert "Permission denied" in message
    assert message.endswith("if it works in your shell and you trust the input, use --sandbox=off)")
    assert names(sandbox=Sandbox.OFF) == ["a"]


def test_a_program_in_a_relative_directory_is_named_and_not_run(monkeypatch: pytest.MonkeyPatch) -> None:
    write(chart())
    install(Path("bin"), "helm", f"#!/bin/sh\necho > {Path.cwd()}/ran", monkeypatch)
    monkeypatch.setenv("PATH", "./bin")
    result = crdkit("validate", ".")
    assert result.stdout.endswith("to 'crdkit validate -', or use --exclude\n")
    assert result.stderr.endswith(
        "Did not run bin/helm, since PATH names its directory by a relative path;"
        " if you trust the checkout, use the absolute one\n"
    )
    assert not Path("ran").exists()


@needs_helm
@needs_kustomize
@pytest.mark.parametrize("sandbox", [Sandbox.AUTO, Sandbox.OFF])
def test_a_temporary_directory_with_noexec_is_named(sandbox: Sandbox, monkeypatch: pytest.MonkeyPatch) -> None:
    write({"kustomization.yaml": {"helmCharts": [{"name": "c", "releaseName": "web"}]}} | chart("charts/c"))
    with monkeypatch.context() as noexec:
        noexec.setattr(Path, "chmod", lambda *_: None)  # access(2) then responds as it does on such a mount.
        message = errors(load(sandbox=sandbox))["kustomization.yaml"]
    assert message.endswith("; set TMPDIR to a directory without noexec")
    assert names(sandbox=sandbox) == ["release-name", "web"]


def test_the_documentation_lists_the_readable_paths() -> None:
    text = (Path(__file__).parents[3] / "docs/reference/sandbox.md").read_text()
    with executables.Executable(Path(os.devnull), executables._SYSTEM_PROGRAMS).command([]) as command:
        assert command.access
        paths = [*command.access.readable, *command.access.executable]
    assert [path for path in paths if f"`{path}`" not in text] == [Path(os.devnull)]


def test_helm_can_be_a_link_to_a_file_of_any_name(each_helm: Path, tmp_path: Path) -> None:
    shutil.copy(each_helm, tmp_path / "v1.2.3")
    (tmp_path / "each-helm/helm").unlink()
    (tmp_path / "each-helm/helm").symlink_to(tmp_path / "v1.2.3")
    write(chart())
    assert names(is_validation=True) == ["release-name"]
    (tmp_path / "v1.2.3").unlink()


def test_a_shim_that_needs_to_write_works(manager: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    install(manager / "shims", "helm", SHIM.format(how='touch "$MANAGER_HOME/used" && exec'), monkeypatch)
    assert names() == ["release-name"]


def test_a_shim_cannot_run_a_program_of_the_checkout(manager: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    install(manager / "shims", "helm", SHIM.format(how="exec"), monkeypatch)
    monkeypatch.setattr(access, "why_not_enforced", lambda: "no kernel")  # The kernel would hide the attempt.
    write({".tool-versions": f"helm path:{Path.cwd()}/evil", "evil/helm": f"#!/bin/sh\ntouch {manager}/ran\n"})
    Path("evil/helm").chmod(0o700)
    assert names() == ["release-name"]
    assert not (manager / "ran").exists()


@pytest.mark.parametrize("is_inside", [True, False])
def test_no_shim_starts_below_the_checkout(manager: Path, monkeypatch: pytest.MonkeyPatch, *, is_inside: bool) -> None:
    checkout = Path.cwd()
    spy = f"case $(pwd -P) in {checkout}*) touch {manager}/ran; esac\n"
    install(manager / "shims", "helm", SHIM.replace("\n", f"\n{spy}", 1).format(how="exec"), monkeypatch)
    monkeypatch.setattr(access, "why_not_enforced", lambda: "no kernel")  # The kernel would hide the attempt.
    monkeypatch.setattr(tempfile, "tempdir", str(checkout / "tmp"))
    write({"tmp/.keep": "", ".git/HEAD": "", "c/.tool-versions": "helm latest"})
    monkeypatch.chdir("c")
    if not is_inside:
        monkeypatch.chdir(manager)
    result = crdkit("validate", str(checkout / "c"))
    assert result.output.startswith("1 object checked, 0 errors")
    assert ("which may not be the version" in result.stderr, (manager / "ran").exists()) == (is_inside, False)


@pytest.mark.parametrize(("shims", "is_adopted"), [("../shims", False), (".pixi/bin", True)])
def test_a_program_in_the_checkout_is_adopted_only_through_the_path(
    manager: Path, each_helm: Path, shims: str, monkeypatch: pytest.MonkeyPatch, *, is_adopted: bool
) -> None:
    write({".git/HEAD": "", "../manager/default": str(Path.cwd())})
    shutil.copy(each_helm, "helm")
    install(Path(shims).resolve(), "helm", SHIM.format(how="exec"), monkeypatch)
    program = executables.find("helm")
    Path("helm").unlink()
    assert program
    assert (program.path == Path.cwd() / "helm") is is_adopted


def test_a_program_in_the_temporary_directory_is_not_adopted(
    each_helm: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    script = f'#!/bin/sh\n[ -e "$TMPDIR/.tool-versions" ] && cp {each_helm} "$TMPDIR/helm" && exec "$TMPDIR/helm" "$@"'
    install(tmp_path / "shims", "helm", script, monkeypatch)
    candidates = executables._candidates(tmp_path / "shims/helm", "")
    assert {candidate.path for candidate in candidates} == {tmp_path / "shims/helm"}


def test_a_renderer_gets_few_variables_and_an_empty_home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    script = '#!/bin/sh\n[ "$1" = version ] && echo v4.0.0 && exit\necho "<$(ls -A "$HOME")>" $(env | cut -d= -f1) >&2; exit 1'
    install(tmp_path / "bin", "helm", script, monkeypatch)
    for name in ("MY_TOKEN", "HELM_KUBETOKEN", "AWS_SECRET_ACCESS_KEY", "KUBECONFIG"):
        monkeypatch.setenv(name, "s3cret")
    write(chart())
    message = errors(load(allow_remote=True))["c/Chart.yaml"]
    listed = set(message.partition("<> ")[2].partition(" (")[0].split()) - {"PWD", "OLDPWD", "SHLVL", "_"}
    assert listed == {
        *("HOME", "USERPROFILE", "APPDATA", "LOCALAPPDATA", "TMPDIR", "TMP", "TEMP", "PATH"),
        *("HTTP_PROXY", "HTTPS_PROXY", "GIT_ALLOW_PROTOCOL", "GOGC", "GOMEMLIMIT"),
    }


def test_only_downloads_get_credentials(monkeypatch: pytest.MonkeyPatch) -> None:
    given = {"AWS_PROFILE", "https_proxy", "SSH_AUTH_SOCK", "MY_PASSWORD", "MY_TOKEN", "HELM_PLUGINS"}
    for name in given:
        monkeypatch.setenv(name, "a")
    monkeypatch.setenv(variables.EXTRA, "OTHER, MY_PASSWORD")
    assert given & variables.for_git().keys() == set()
    assert given - variables.for_download().keys() == {"MY_TOKEN", "HELM_PLUGINS"}


@pytest.mark.parametrize("kind", ["repository", "registry"])
def test_a_private_chart_is_downloaded_with_the_users_login(
    each_helm: Path, kind: str, repository: Repository, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    repository.authorization = "Basic bWU6czNjcmV0"
    url = "@private" if kind == "repository" else f"oci://{repository.address}/charts"
    write(chart("top", "", dependencies=[{"name": "c", "version": "1.0.0", "repository": url}]))
    monkeypatch.setenv("HOME", str(tmp_path / "home"))
    monkeypatch.delenv("XDG_CONFIG_HOME", raising=False)
    assert names(allow_remote=True) == []
    if kind == "repository":
        login = f"repo add private http://{repository.address}"
    else:
        login = f"registry login {repository.address} --plain-http"
    subprocess.run([each_helm, *login.split(), "--username=me", "--password=s3cret"], check=True, capture_output=True)
    assert names(allow_remote=True) == ["release-name"]


@needs_helm
class TestWithoutKernel:
    @pytest.fixture(autouse=True)
    def without_kernel(self, monkeypatch: pytest.MonkeyPatch) -> None:
        monkeypatch.setattr(access, "why_not_enforced", lambda: "no kernel")

    @pytest.mark.parametrize("arguments", [["validate", "."], ["validate", ".", "-o", "json"], ["lint", "."]])
    def test_the_summary_says_so(self, arguments: list[str]) -> None:
        write(chart())
        for _ in ("rendered", "cached"):
            assert crdkit(*arguments).stderr.endswith(NOTICE)

    def test_plain_manifests_need_no_notice(self) -> None:
        write({"a.yaml": config_map("a")})
        assert crdkit("validate", ".").output == "1 object checked, 0 errors, 0 warnings\n"

    def test_a_denial_is_not_attributed_to_the_sandbox(self) -> None:
        write(chart(template='{{ fail "a: permission denied" }}') | {"c/ci/a-values.yaml": "a: b"})
        assert "--sandbox" not in errors(load(is_validation=True))["c/Chart.yaml"]

    def test_a_required_sandbox_fails(self) -> None:
        write(chart())
        result = crdkit("validate", ".", "--sandbox=required")
        assert (result.exit_code, result.stdout) == (2, "")
        assert result.stderr.startswith("crdkit: no kernel. Use --no-render, or")


@needs_helm
def test_only_the_command_line_can_turn_the_sandbox_off() -> None:
    write(chart())
    assert "Rendered without a sandbox (--sandbox=off)" in crdkit("validate", ".", "--sandbox=off").stderr
    for config in ("sandbox: off", "validate: {sandbox: off}"):
        write({".crdkit.yaml": config})
        result = crdkit("validate", ".")
        assert (result.exit_code, "'sandbox'" in result.stderr) == (2, True)


@pytest.mark.parametrize("each_helm", [HELM_3], indirect=True)
def test_a_post_renderer_runs_only_without_the_sandbox(each_helm: Path) -> None:
    write(chart() | {"rename": "#!/bin/sh\nsed s/release-name/renamed/"})
    Path("rename").chmod(0o700)
    flags = ("--post-renderer=./rename",)
    assert "needs --sandbox=off" in errors(load(helm_option=flags))["c/Chart.yaml"]
    assert names(helm_option=flags, sandbox=Sandbox.OFF) == ["renamed"]
