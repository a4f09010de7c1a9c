"""Following the stored policies and webhook configurations."""

import pytest

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.scheme.kinds import MUTATING_WEBHOOKS, VALIDATING_POLICY
from crdkit.apiserver.admission.configurations import Configurations
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.memory import MemoryDriver
from crdkit.apiserver.storage.types import ABSENT


@pytest.mark.parametrize(("kind", "field"), [(VALIDATING_POLICY, "spec"), (MUTATING_WEBHOOKS, "webhooks")])
async def test_only_changes_that_affect_admission_count(kind, field):
    cache = Cache(MemoryDriver())
    await cache.start()
    configurations = Configurations(cache)
    configurations.start()
    revision = ABSENT
    generations = []
    for content in ({field: "a"}, {field: "a", "status": {}}, {field: "b", "status": {}}, {"status": {}}):
        revision = await cache.put(f"{kind.prefix}one", json.encode(content), expected=revision)
        generations.append(configurations.generation)
        assert configurations.objects(kind)["one"].get(field) == content.get(field)
    await cache.close()

    assert generations == [2, 2, 3, 4]
