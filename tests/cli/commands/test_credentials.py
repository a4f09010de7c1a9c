"""No message or report shows the credentials in a URL."""

from pathlib import Path

import pytest

from crdkit.checkers.report.formats import Output
from crdkit.testing import ManifestError, Server
from tests.support.checkers.crontabs import make_crd
from tests.support.checkers.repository import config_map, obj, project, stream, write
from tests.support.cli.commands import crdkit
from tests.support.programs import needs_helm, needs_kustomize

__all__ = ["project"]
pytestmark = pytest.mark.slow

PASSWORD = "hunter2"


@pytest.fixture
def url(url: str) -> str:
    """Provide the address of the working directory, with credentials."""
    return url.replace("://", f"://user:{PASSWORD}@")


def printed(*arguments: str) -> str:
    """Return all that ``crdkit validate`` prints in every format, and the baseline that it writes."""
    Path("../baseline").write_text("")
    results = [crdkit("validate", *arguments, "--verbose", "-o", output) for output in Output]
    results.append(crdkit("validate", *arguments, "--fail-on=unchecked", "--write-baseline=../baseline"))
    return "".join(result.output for result in results) + Path("../baseline").read_text()


@needs_helm
@needs_kustomize
@pytest.mark.parametrize("remote", ["--allow-remote", "--no-allow-remote"])
@pytest.mark.parametrize("place", ["dependencies", "resources", "helmCharts"])
def test_url_in_the_input(url: str, place: str, remote: str) -> None:
    chart = {"name": "a", "version": "1.0.0"}
    files = {
        "dependencies": {"Chart.yaml": chart | {"apiVersion": "v2", place: [chart | {"repository": url}]}},
        "resources": {"kustomization.yaml": {place: [f"{url}/a/b.git//c"]}},
        "helmCharts": {"kustomization.yaml": {place: [chart | {"repo": url}]}},
    }
    write({**files[place], "templates/a.yaml": config_map("a")})
    output = printed(".", remote, "--kustomize-option=--enable-helm")
    assert "://***@127.0.0.1" in output
    assert PASSWORD not in output


@needs_helm
@pytest.mark.parametrize("name", ["a.yaml", "missing.yaml"])
@pytest.mark.parametrize("option", ["", "--against=", "--crds=", "--helm-option=--values="])
def test_url_on_the_command_line(url: str, option: str, name: str) -> None:
    write({"a.yaml": stream(make_crd(), obj("Namespace", "A"), obj("A", "a", "a.b/v1")) + "---\n[stable.example.com"})
    write({"chart/Chart.yaml": {"apiVersion": "v2", "name": "a", "version": "1.0.0"}, "b.yaml": config_map("B")})
    output = printed("chart", "b.yaml", f"{option}{url}/{name}")
    assert "error" in output or "cannot read" in output
    assert PASSWORD not in output


@pytest.mark.parametrize("character", "/#?")
def test_malformed_url(character: str) -> None:
    output = printed(f"http://user:{PASSWORD}{character}a@localhost/a.yaml")
    assert ("the URL is malformed" in output, PASSWORD in output) == (True, False)


def test_url_that_the_fixture_cannot_read(url: str, apiserver: Server) -> None:
    with pytest.raises(ManifestError, match=r"cannot read http://\*\*\*@127"):
        apiserver.apply(f"{url}/missing.yaml")
