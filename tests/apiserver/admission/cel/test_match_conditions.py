"""The matchConditions of webhooks."""

from tests.support.apiserver.admission import AdmissionApi
from tests.support.apiserver.admission_doubles import allow, deny


async def test_conditions_must_all_be_true(api: AdmissionApi) -> None:
    conditions = [
        {"name": "hot", "expression": "object.spec.heat > 5"},
        {"name": "open", "expression": "request.operation == 'CREATE'"},
    ]
    await api.install_webhook(deny("called"), matchConditions=conditions)
    assert (await api.create(spec={"heat": 1})).code == 201
    assert (await api.create("b", spec={"heat": 9})).code == 400


async def test_condition_error_forbids_the_request(api: AdmissionApi) -> None:
    conditions = [{"name": "hot", "expression": "object.spec.heat > 5"}]
    await api.install_webhook(allow, matchConditions=conditions)
    response = await api.create(spec={"glaze": "red"})
    expected = "expression 'object.spec.heat > 5' resulted in error: no such key: heat"
    assert (response.code, response.message) == (403, f'kilns.example.com "a" is forbidden: {expected}')
    assert response.body["details"] == {"name": "a", "group": "example.com", "kind": "kilns"}


async def test_false_condition_overrides_errors(api: AdmissionApi) -> None:
    conditions = [{"name": "hot", "expression": "object.spec.heat > 5"}, {"name": "never", "expression": "false"}]
    await api.install_webhook(deny(), matchConditions=conditions)
    assert (await api.create(spec={})).code == 201


async def test_condition_error_follows_failure_policy(api: AdmissionApi) -> None:
    conditions = [{"name": "hot", "expression": "object.spec.heat > 5"}]
    await api.install_webhook(deny(), matchConditions=conditions, failurePolicy="Ignore")
    assert (await api.create(spec={})).code == 201
