"""The commands validate and diff on the output of a renderer."""

import base64
import json
import subprocess
import sys
from typing import Any

import pytest

from tests.support.checkers.charts import block, helm_release
from tests.support.checkers.crontabs import make_crd
from tests.support.checkers.repository import config_map, deployment, flux, obj, project, stream, write
from tests.support.cli.commands import crdkit
from tests.support.programs import needs_flux

__all__ = ["project"]
CIPHERTEXT = "ENC[AES256_GCM,data:YQ==,iv:YQ==,tag:YQ==,type:str]"
needs_bash = pytest.mark.skipif(sys.platform == "win32", reason="needs bash")


def ingress(host: str, name: str = "web") -> dict[str, Any]:
    return obj("Ingress", name, "networking.k8s.io/v1", spec={"rules": [{"host": host}]})


def pull_secret(data: str) -> dict[str, Any]:
    return obj("Secret", "a", type="kubernetes.io/dockerconfigjson", data={".dockerconfigjson": data})


def from_release(manifest: dict[str, Any], name: str = "web") -> dict[str, Any]:
    labels = {"helm.toolkit.fluxcd.io/name": name, "helm.toolkit.fluxcd.io/namespace": "shop"}
    return manifest | {"metadata": manifest["metadata"] | {"labels": labels}}


def shell(script: str) -> subprocess.CompletedProcess[str]:
    prelude = f'crdkit() {{ "{sys.executable}" -m crdkit "$@"; }}\n'
    return subprocess.run(["bash", "-c", prelude + script], capture_output=True, text=True, check=False)


def test_nothing_in_a_stream_is_rendered_again() -> None:
    result = crdkit("validate", "-", stdin=stream(flux("missing"), helm_release(), config_map("a")))
    assert result.exit_code == 0
    assert [word for word in ("--allow-remote", "in part", "gitops.md") if word in result.output] == []


@pytest.mark.parametrize(
    "manifest",
    [
        ingress("web...PLACEHOLDER_DOMAIN.."),
        ingress("a.b", name="-.PLACEHOLDER_SECRET_DOMAIN..-tls"),
        deployment("..PLACEHOLDER_REPLICAS.."),
        deployment("drydock-redacted-0123456789ab"),
        pull_secret(base64.b64encode(b"..PLACEHOLDER_.dockerconfigjson..").decode()),
        pull_secret("++++++++"),
        obj("Secret", "a", type="kubernetes.io/tls", stringData={"tls.crt": "**SOPS**", "tls.key": "**SOPS**"}),
    ],
)
def test_a_placeholder_is_an_unknown_value_that_hides_no_other_error(manifest: dict[str, Any]) -> None:
    report = json.loads(crdkit("validate", "-", "-o", "json", stdin=stream(manifest)).stdout)
    assert report["findings"] == []
    assert ["a placeholder for a secret" in entry["reason"] for entry in report["unchecked"]] == [True]
    write({"old.yaml": manifest})
    assert "warning:" not in crdkit("validate", "-", "--against=old.yaml", stdin=stream(manifest)).stdout
    manifest = manifest | {"metadata": manifest["metadata"] | {"labels": {"a": "b c"}}}
    report = json.loads(crdkit("validate", "-", "-o", "json", stdin=stream(manifest)).stdout)
    assert [finding["field"] for finding in report["findings"]] == ["metadata.labels"]


def test_an_old_object_with_a_placeholder_is_updated() -> None:
    write({"old.yaml": deployment("..PLACEHOLDER_REPLICAS..")})
    changed = deployment("..PLACEHOLDER_REPLICAS..", "other")
    assert "immutable" in crdkit("validate", "-", "--against=old.yaml", stdin=stream(changed)).stdout


@pytest.mark.parametrize("manifest", [ingress("Web...PLACEHOLDER"), ingress(CIPHERTEXT), pull_secret("YQ==")])
def test_other_text_is_no_placeholder(manifest: dict[str, Any]) -> None:
    assert crdkit("validate", "-", stdin=stream(manifest)).exit_code == 1


def test_an_object_that_two_sources_define_is_reported() -> None:
    text = stream(from_release(config_map("a")), from_release(config_map("a"), "other"))
    assert (
        "(rendered from HelmRelease shop/other): also defined at <stdin>:3"
        in crdkit("validate", "-", stdin=text).stdout
    )


@pytest.mark.parametrize("text", ["", stream(config_map("a"), make_crd())[:-1]], ids=["empty", "cut off"])
def test_a_broken_stream_fails_although_the_other_input_is_valid(text: str) -> None:
    write({"crd.yaml": make_crd()})
    assert crdkit("validate", "crd.yaml", "-", "--write-baseline=baseline.json", stdin=text).exit_code == 2
    assert crdkit("validate", "crd.yaml", "--against", "-", stdin=text).exit_code == 2
    assert crdkit("diff", "-", "crd.yaml", stdin=text).exit_code == 2
    assert crdkit("diff", "crd.yaml", "-", stdin=text).exit_code == 2


@needs_bash
@pytest.mark.slow
def test_diff_does_not_take_the_crd_of_a_failed_release_for_new() -> None:
    other = make_crd(names={"kind": "Other", "plural": "others"}) | {"metadata": {"name": "others.example.com"}}
    common = [helm_release(), from_release(other, "other")]
    write({"old": stream(*common), "new": stream(*common, from_release(make_crd()))})
    result = shell("crdkit diff <(cat old) <(cat new)")
    assert "CRD added, or not compared" in result.stdout


@needs_bash
@needs_flux
def test_the_output_of_flux_build() -> None:
    secret = pull_secret(CIPHERTEXT) | {"sops": {"mac": CIPHERTEXT}}
    source = {"kind": "GitRepository", "name": "flux-system"}
    post_build = {"substitute": {"HOST": "Shop"}}
    kustomization = flux(
        "apps", interval="1h", prune=True, sourceRef=source, targetNamespace="shop", postBuild=post_build
    )
    write({"flux.yaml": block(kustomization), "apps/a.yaml": block(ingress("${HOST}"), secret, helm_release())})
    build = "flux build kustomization apps --kustomization-file flux.yaml --dry-run --path"
    result = shell(f"{build} apps | crdkit validate - --verbose")
    assert result.returncode == 1
    (finding,) = result.stdout.splitlines()
    assert 'Ingress shop/web (rendered from Kustomization apps): spec.rules[0].host: Invalid value: "Shop"' in finding
    assert "a placeholder for a secret: data[.dockerconfigjson]" in result.stderr
    assert "the stream has nothing that it deploys: 1" in result.stderr
    assert shell(f"{build} missing | crdkit validate -").returncode == 2
