"""A kopf operator for the Pools in ``API_VERSIONS``. It copies the image of those with its label to their status."""

import os
from typing import Any

import kopf


def _handle(spec: kopf.Spec, patch: kopf.Patch, **_: Any) -> None:
    patch.status["handled"] = spec["image"]


@kopf.on.startup()
def _configure(settings: kopf.OperatorSettings, **_: Any) -> None:
    settings.posting.enabled = False
    settings.persistence.progress_storage = kopf.AnnotationsProgressStorage()


for _api_version in os.environ["API_VERSIONS"].split():
    kopf.on.create(_api_version, "pools", labels={"operator": "kopf"})(_handle)
    kopf.on.update(_api_version, "pools", labels={"operator": "kopf"})(_handle)
