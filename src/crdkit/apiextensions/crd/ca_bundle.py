"""The CA bundle of a conversion webhook, which must be valid for the CRD to become established."""

import base64

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion


def has_valid_ca_bundle(conversion: JsonObject | None) -> bool:
    """Return whether the CA bundle in ``spec.conversion`` is valid or absent."""
    bundle = _bundle(conversion)
    if not bundle:
        return True
    from crdkit.apimachinery.meta.validation.webhook_client import check_ca_bundle  # noqa: PLC0415 (few CRDs have a webhook)

    return not any(check_ca_bundle(bundle, ROOT))


def has_usable_ca_bundle(conversion: JsonObject | None, kube: KubeVersion) -> bool:
    """Return whether the CA bundle in ``spec.conversion`` lets a CRD that is not established accept requests.

    A blank placeholder such as ``Cg==`` is invalid, but newer versions treat it as absent here.
    """
    is_blank = not base64.b64decode(_bundle(conversion)).strip()
    return (is_blank and kube.has(Feature.BLANK_CA_BUNDLE_IS_SERVED)) or has_valid_ca_bundle(conversion)


def _bundle(conversion: JsonObject | None) -> str:
    return (((conversion or {}).get("webhook") or {}).get("clientConfig") or {}).get("caBundle") or ""
