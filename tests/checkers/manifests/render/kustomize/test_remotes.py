"""Downloading the remote bases and files of kustomizations."""

import json
import subprocess
import threading
from collections.abc import Iterator
from contextlib import chdir
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest

from crdkit.checkers.manifests.parse.documents import NoInput
from crdkit.checkers.manifests.render.kustomize.remotes import Base, parse_base
from tests.support.checkers.charts import Repository
from tests.support.checkers.repository import (
    commit,
    config_map,
    errors,
    git,
    load,
    names,
    needs_links,
    obj,
    objects,
    write,
)
from tests.support.programs import needs_helm, needs_kustomize

BASE = {
    "app/kustomization.yaml": {"resources": ["a.yaml", "../common"], "namePrefix": "app-"},
    "app/a.yaml": config_map("a"),
    "common/kustomization.yaml": {"resources": ["b.yaml"]},
    "common/b.yaml": config_map("b"),
    "part/kustomization.yaml": {
        "apiVersion": "kustomize.config.k8s.io/v1alpha1",
        "kind": "Component",
        "nameSuffix": "-p",
    },
}


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[str]:
    """Serve the repositories below ``../host`` to a user whose credential helper takes its password from a variable."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            if not self.path.endswith("git-upload-pack"):
                self.respond(200, "text/html", b"<html>\n<a>The page of a repository</a>")
            elif self.headers["Authorization"] != "Basic bWU6czNjcmV0":
                self.respond(401, "text/plain", b"")
            else:
                body = b"001e# service=git-upload-pack\n0000" + self.upload_pack(b"", "--advertise-refs")
                self.respond(200, "application/x-git-upload-pack-advertisement", body)

        def do_POST(self) -> None:
            body = self.upload_pack(self.rfile.read(int(self.headers["Content-Length"])))
            self.respond(200, "application/x-git-upload-pack-result", body)

        def upload_pack(self, request: bytes, *options: str) -> bytes:
            directory = tmp_path / "host" / self.path.split("/")[2].removesuffix(".git")
            command = ["git", "upload-pack", "--stateless-rpc", *options, directory]
            return subprocess.run(command, input=request, capture_output=True, check=False).stdout

        def respond(self, status: int, content_type: str, body: bytes) -> None:
            self.send_response(status)
            self.send_header("Content-Type", content_type)
            self.send_header("Content-Length", str(len(body)))
            self.send_header("WWW-Authenticate", 'Basic realm="git"')
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_: Any) -> None:
            """Keep the output of tests clean."""

    write({"../home/.gitconfig": '[credential]\nhelper = "!echo username=me; echo password=$MY_PASSWORD #"\n'})
    monkeypatch.setenv("HOME", str(tmp_path / "home"))
    monkeypatch.setenv("MY_PASSWORD", "s3cret")
    monkeypatch.setenv("GIT_TERMINAL_PROMPT", "0")
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        thread = threading.Thread(target=server.serve_forever, args=(0.01,))
        thread.start()
        yield f"http://127.0.0.1:{server.server_port}/team"
        server.shutdown()
        thread.join()


def publish(name: str, files: dict[str, Any]) -> None:
    Path("../host", name).mkdir(parents=True, exist_ok=True)
    with chdir(Path("../host", name)):
        write(files)
        commit()


def failure() -> str:
    return errors(load(allow_remote=True))["kustomization.yaml"]


@pytest.mark.parametrize(
    ("reference", "expected"),
    [
        ("github.com/a/b/c/d?ref=v1", Base("https://github.com/a/b", "v1", "c/d")),
        ("git::https://example.com/a/b/c//d?version=v1", Base("https://example.com/a/b/c", "v1", "d")),
        ("https://example.com/a/b/c.git/d?submodules=false", Base("https://example.com/a/b/c.git", "HEAD", "d", False)),
        ("https://example.com/a/b/_git/c/d?timeout=9", Base("https://example.com/a/b/_git/c", "HEAD", "d")),
        ("ssh://git@example.com:22/a/b?ref=x/y&version=z", Base("ssh://git@example.com:22/a/b", "x/y")),
        ("git@example.com:a/b//c", Base("git@example.com:a/b", "HEAD", "c")),
        ("git@github.com/a/b/c", Base("git@github.com:a/b", "HEAD", "c")),
    ],
)
def test_forms_of_a_base(reference: str, expected: Base) -> None:
    assert parse_base(reference) == expected


@pytest.mark.parametrize(
    "reference", ["file:///a/b", "git::/a/b", "ext::sh -c a/b", "ssh://-oProxyCommand=a/b/c", "git::--upload-pack=a/b"]
)
def test_a_base_cannot_be_local_or_a_command(reference: str) -> None:
    with pytest.raises(NoInput, match="not the HTTP or SSH address"):
        parse_base(reference)


@needs_kustomize
def test_a_private_base_and_component_are_built(host: str) -> None:
    publish("shop", BASE)
    publish("shop", {"app/a.yaml": config_map("new")})
    with chdir("../host/shop"):
        git("tag first HEAD~")
    write(
        {"kustomization.yaml": {"resources": [f"{host}/shop/app?ref=first"], "components": [f"{host}/shop.git/part"]}}
    )
    manifests = load(allow_remote=True)
    assert names(allow_remote=True) == ["app-a-p", "app-b-p"]
    assert ({file for file, _ in manifests.inputs}, manifests.used) == ({"kustomization.yaml"}, ["kustomization.yaml"])


@needs_kustomize
def test_a_base_can_have_remote_bases_and_submodules(host: str) -> None:
    publish("shop", BASE)
    publish("top", {"kustomization.yaml": {"resources": ["vendor/common", f"{host}/shop/app"]}})
    with chdir("../host/top"):
        git("clone -q ../shop vendor")
    publish("top", {".gitmodules": '[submodule "v"]\npath = vendor\nurl = ../shop\nupdate = !false\n'})
    write({"kustomization.yaml": {"resources": [f"{host}/top"]}})
    assert names(allow_remote=True) == ["app-a", "app-b", "b"]
    publish("top", {".gitmodules": f'[submodule "v"]\npath = vendor\nurl = {Path("../host/shop").resolve()}\n'})
    assert "cannot fetch the submodule vendor" in failure()
    publish("top", {".gitmodules": '[submodule "v"]\npath = vendor\nurl = ../gone\nupdate = none\n'})
    publish("top", {"kustomization.yaml": {"resources": [f"{host}/shop/common"]}})
    assert names(allow_remote=True) == ["b"]


@pytest.mark.slow
@needs_links
@pytest.mark.parametrize("how", ["include", "home"])
def test_the_checkout_cannot_configure_a_download(how: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    write({".gitconfig": f'[core]\nsshCommand = "touch {tmp_path}/ran; false"\n'})
    write({"kustomization.yaml": {"resources": ["ssh://127.0.0.1:1/a/b"]}})
    write({"../home/.gitconfig": f"[include]\npath = {Path.cwd()}/.gitconfig\n"})
    commit()
    monkeypatch.setenv("HOME", str(Path.cwd() if how == "home" else tmp_path / "home"))
    assert ("includes a file of the checkout" in failure()) == (how == "include")
    assert not (tmp_path / "ran").exists()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("suffix", "message"),
    [
        ("?ref=gone", "gone"),
        ("//gone", "has no directory gone"),
        ("//../..", "has no directory"),
        ("?ref=--help", "help"),
    ],
)
def test_a_wrong_base_is_an_error(host: str, suffix: str, message: str) -> None:
    publish("shop", BASE)
    write({"kustomization.yaml": {"resources": [f"{host}/shop{suffix}"]}})
    assert message in failure().partition(f"cannot fetch {host}/shop{suffix}: ")[2]


@needs_links
@needs_kustomize
@pytest.mark.parametrize("name", ["link", "../" * 30 + "{token}"])
def test_a_base_cannot_read_a_local_file(host: str, name: str, tmp_path: Path) -> None:
    generator = {"name": "a", "files": ["key=" + name.format(token=tmp_path / "token")]}
    (tmp_path / "host/shop").mkdir(parents=True)
    (tmp_path / "host/shop/link").symlink_to(tmp_path / "token")
    publish("shop", {"kustomization.yaml": {"configMapGenerator": [generator]}})
    write({"kustomization.yaml": {"resources": [f"{host}/shop"]}})
    assert failure().endswith(f"leads out of {host}/shop")


@pytest.mark.slow
def test_a_base_reads_only_below_its_kustomization_whatever_the_flags(host: str) -> None:
    publish("shop", BASE | {"app/kustomization.yaml": {"resources": ["../common/b.yaml"]}})
    write({"kustomization.yaml": {"resources": [f"{host}/shop/app"]}})
    manifests = load(allow_remote=True, kustomize_option=("--load-restrictor=LoadRestrictionsNone",))
    assert errors(manifests)["kustomization.yaml"].startswith("security; the file '../common/b.yaml'")


@needs_kustomize
def test_settings_that_depend_on_the_remote_apply(host: str) -> None:
    publish("shop", BASE)
    Path("../home/.gitconfig").rename("../home/work")
    write({"../home/.gitconfig": f'[includeIf "hasconfig:remote.*.url:{host}/**"]\npath = work\n'})
    write({"kustomization.yaml": {"resources": [f"{host}/shop/common"]}})
    assert names(allow_remote=True) == ["b"]


@needs_kustomize
def test_remote_files_are_downloaded_for_kustomizations_and_plugins(repository: Repository) -> None:
    url = f"http://{repository.address}"
    repository.content["/a.yaml"] = json.dumps(config_map("a")).encode()
    repository.content["/patch.yaml"] = json.dumps(config_map("a", patched="yes")).encode()
    repository.content["/x.env"] = b"x=1"
    generator = obj("ConfigMapGenerator", "c", "builtin") | {"envs": [f"{url}/x.env"]}
    content = {
        "resources": [f"{url}/a.yaml"],
        "patches": [{"path": f"{url}/patch.yaml"}],
        "configMapGenerator": [{"name": "b", "files": [f"{url}/x.env"]}],
        "generators": ["../g", json.dumps(generator | {"metadata": {"name": "d"}})],
    }
    write({"k/kustomization.yaml": content, "g/kustomization.yaml": {"resources": ["c.yaml"]}, "g/c.yaml": generator})
    data = [document.value["data"] for document in objects("k", allow_remote=True)]
    assert data == [{"patched": "yes"}, {"x.env": "x=1"}, {"x": "1"}, {"x": "1"}]
    assert sorted(repository.requests) == ["/a.yaml", "/patch.yaml", "/x.env"]


@needs_kustomize
@needs_helm
def test_the_chart_of_a_generator_is_downloaded_only_if_that_is_allowed(repository: Repository) -> None:
    settings = {"name": "c", "repo": f"http://{repository.address}", "version": "1.0.0", "releaseName": "web"}
    write({"helm.yaml": obj("HelmChartInflationGenerator", "g", "builtin") | settings, "a.yaml": config_map("a")})
    write({"kustomization.yaml": {"generators": ["helm.yaml"], "resources": ["a.yaml"]}})
    flags = ("--enable-helm",)
    assert (names(kustomize_option=flags), repository.requests) == (["a"], [])
    assert "use --allow-remote" in load(kustomize_option=flags).warnings[0].message
    assert names(kustomize_option=flags, allow_remote=True) == ["a", "web"]
