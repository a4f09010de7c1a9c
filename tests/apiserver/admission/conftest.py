"""A registry whose admission webhooks are Python functions."""

from collections.abc import AsyncIterator

import pytest

from crdkit.apimachinery.meta.version import V1_33, V1_36, KubeVersion
from tests.support.apiserver.admission import AdmissionApi, admission_api, version


@pytest.fixture
def kube() -> KubeVersion:
    return V1_36


@pytest.fixture
async def api(kube: KubeVersion) -> AsyncIterator[AdmissionApi]:
    async for api in admission_api(kube, [version("v1", storage=True), version("v2")]):
        yield api


@pytest.fixture
async def old_api() -> AsyncIterator[AdmissionApi]:
    """The `api` fixture for Kubernetes 1.33."""
    async for api in admission_api(V1_33, [version("v1", storage=True), version("v2")]):
        yield api
