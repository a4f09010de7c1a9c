"""The dynamic resource allocation kinds."""

from crdkit.apimachinery.meta.version import V1_34, V1_35
from tests.support.apiserver.resources import resource_of, update_errors


def test_resource_claims_are_defaulted_and_immutable() -> None:
    implicit, one, two = (
        {"spec": {"devices": {"requests": [{"name": "a", "exactly": {"deviceClassName": "gpu", "count": count}}]}}}
        for count in (None, 1, 2)
    )
    assert update_errors("ResourceClaim", implicit, one) == []
    [error] = update_errors("ResourceClaim", implicit, two)
    assert error.endswith("field is immutable")


def test_capital_letters_in_a_driver_cause_a_warning() -> None:
    obj = {"spec": {"driver": "GPU.io"}}
    found = [list(resource_of("ResourceSlice", kube).main.strategy.warnings(obj, None)) for kube in (V1_34, V1_35)]
    assert found == [[], ['spec.driver: driver names should be lowercase; "GPU.io" contains uppercase characters']]
