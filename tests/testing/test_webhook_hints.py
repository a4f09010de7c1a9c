"""The remedies that a test server gives for a webhook whose Service has no server."""

import json
from pathlib import Path
from typing import Final

import pytest

from crdkit.testing import Rejected, Server
from scripts.support import ROOT
from tests.support.pytest_process import run_pytest

pytestmark = pytest.mark.slow

CRD: Final = ROOT / "examples/kopf-operator/domains.yaml"
DOMAIN: Final = {
    "apiVersion": "example.com/v1beta1",
    "kind": "Domain",
    "metadata": {"name": "a"},
    "spec": {"host": "a"},
}
SERVICE: Final = [
    {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "system"}},
    {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": "hooks", "namespace": "system"},
        "spec": {"ports": [{"port": 443}]},
    },
]
WEBHOOK: Final = """
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: hooks}
webhooks:
- name: hooks.example.com
  clientConfig: {service: {name: hooks, namespace: system}}
  rules: [{apiGroups: [""], apiVersions: [v1], resources: [secrets], operations: [CREATE]}]
  admissionReviewVersions: [v1]
  sideEffects: None
"""
SECRET: Final = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a"}}
CONVERT: Final = 'apiserver.webhooks.convert("Domain", function)'
SKIP: Final = "crdkit_skip_unresolved_webhooks = true"
SERVE: Final = 'apiserver.webhooks.service("hooks", namespace="system")'


@pytest.mark.parametrize("has_service", [False, True])
@pytest.mark.parametrize(
    ("manifest", "obj", "remedy"), [(CRD, DOMAIN, CONVERT), (WEBHOOK, SECRET, SKIP)], ids=["conversion", "admission"]
)
def test_log_has_the_remedies_once_until_the_next_reset(apiserver, manifest, obj, remedy, has_service):
    if has_service:
        apiserver.apply(SERVICE)
    apiserver.apply(manifest)
    for _ in range(2):
        with pytest.raises(Rejected, match='service "hooks"') as raised:
            apiserver.apply(obj)
        assert "apiserver.webhooks" not in str(raised.value)
    assert apiserver.request_log().count(remedy) == 1
    assert apiserver.request_log().count(SERVE) == 1
    apiserver.reset()
    assert SERVE not in apiserver.request_log()


def test_skipping_webhooks_leaves_only_the_remedy_for_conversion():
    with Server(controllers=False, skip_unresolved_webhooks=True) as server:
        server.apply(WEBHOOK)
        server.apply(SECRET)
        server.apply(CRD)
        with pytest.raises(Rejected):
            server.apply(DOMAIN)
        assert CONVERT in server.request_log()
        assert SKIP not in server.request_log()


def test_routed_service_that_is_down_gets_no_remedy(apiserver):
    apiserver.webhooks.service("hooks", namespace="system")
    apiserver.apply(WEBHOOK)
    with pytest.raises(Rejected, match="connection refused"):
        apiserver.apply(SECRET)
    assert SERVE not in apiserver.request_log()


@pytest.mark.parametrize("installed", ["crd.yaml", "crd.yaml domain.json"], ids=["test", "crdkit_crds"])
def test_report_has_the_remedy_once(tmp_path: Path, installed: str):
    (tmp_path / "crd.yaml").write_text(CRD.read_text())
    (tmp_path / "domain.json").write_text(json.dumps(DOMAIN))
    (tmp_path / "pytest.ini").write_text(f"[pytest]\ncrdkit_crds = {installed}\n")
    (tmp_path / "test_domain.py").write_text("def test_domain(apiserver):\n    apiserver.apply('domain.json')\n")
    output = run_pytest(tmp_path, "-rN").stdout
    assert 'service "hooks" not found' in output
    assert output.count(CONVERT) == 1, output
