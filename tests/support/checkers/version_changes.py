"""Changes to the versions and subresources of a CRD."""

from crdkit.apimachinery.meta.paths import format_path
from crdkit.checkers.diff.release.crds import diff_crds
from tests.support.checkers.crds import load_crd
from tests.support.checkers.widgets import manifest

STATUS = {"status": {}}
SCALE = {"specReplicasPath": ".spec.a", "statusReplicasPath": ".status.a"}
SELECTOR = {"labelSelectorPath": ".spec.b"}


def changes(old, new, **options):
    return diff_crds(load_crd(old), load_crd(new), **options)


def described(old, new, **options):
    return [f"{change.label} {format_path(change.path)}: {change.message}" for change in changes(old, new, **options)]


def webhook(*versions, **client):
    settings = {"conversionReviewVersions": ["v1"], "clientConfig": {"url": "https://example.com", **client}}
    return manifest(*versions, conversion={"strategy": "Webhook", "webhook": settings})
