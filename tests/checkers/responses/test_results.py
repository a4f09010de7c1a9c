"""A warning of the server is reported on the line of its field."""

from pathlib import Path

import pytest
import yaml

from tests.support.checkers.crontabs import make_crd
from tests.support.cli.commands import validate

pytestmark = pytest.mark.slow

OWNER = "{apiVersion: v1, kind: ConfigMap, name: a, uid: a}"
DEPLOYMENT = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: a}
spec:
  selector: {matchLabels: {app: a}}
  template:
    metadata: {labels: {app: a}}
    spec:
      containers: [{name: a, image: a}]
      nodeSelector:
        disk: fast
        beta.kubernetes.io/os: linux
"""
CRONTAB = """\
apiVersion: example.com/v1
kind: CronTab
spec: {schedule: daily}
metadata:
  name: a
"""


@pytest.mark.parametrize(
    ("manifest", "line", "start"),
    [
        (DEPLOYMENT, 12, "spec.template.spec.nodeSelector[beta.kubernetes.io/os]: deprecated"),
        (f"{CRONTAB}  finalizers: [cleanup]", 6, 'metadata.finalizers: "cleanup": prefer'),
        (f"{CRONTAB}  ownerReferences: [{OWNER}, {OWNER}]", 4, ".metadata.ownerReferences contains duplicate"),
    ],
)
def test_a_warning_has_the_line_of_its_field(manifest: str, line: int, start: str, tmp_path: Path) -> None:
    (tmp_path / "crd.yaml").write_text(yaml.safe_dump(make_crd()))
    (tmp_path / "object.yaml").write_text(manifest)
    [finding] = validate(str(tmp_path))["findings"]
    assert (finding["line"], finding["message"][: len(start)]) == (line, start)
