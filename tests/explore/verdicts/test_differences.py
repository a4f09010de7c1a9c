"""The differences between the objects of two runs."""

import base64
import json
import textwrap
from collections.abc import Callable
from functools import partial
from typing import Any

import pytest

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.explore.transcripts.histories import Deletion
from crdkit.explore.transcripts.keys import key_of
from crdkit.explore.transcripts.transcript import Phase
from crdkit.explore.verdicts.state import Masks, State
from tests.support.explore.builders import (
    LIVE_UID,
    NOW,
    OLD_UID,
    Objects,
    conditions,
    config,
    edit,
    edit_verdict,
    evaluator,
    fault,
    kite,
    make,
    remaining,
    request,
    secret,
    step,
    transcript,
)


def after_fault(references: list[Objects], actual: Objects, **details: Any) -> list[str]:
    return remaining(evaluator(*references).evaluate(fault(actual, **details)))


def test_each_sort_of_difference_with_the_likely_cause_first() -> None:
    terminating = make("Service", "d", {"deletionTimestamp": "2026-01-01T00:00:00Z", "finalizers": ["x"]})
    expected = [kite(phase="Up"), make("Service", "b"), config("1")]
    assert after_fault([expected], [kite(), make("Service", "c"), terminating, config("2")], deleted=[config("2")]) == [
        "ConfigMap default/a: was deleted and created again",
        "Service default/d: is still terminating (finalizers: x)",
        "Service default/b: exists only in a fresh install",
        "Service default/c: exists, but not in a fresh install",
        'ConfigMap default/a: data.value: "2", but "1" in a fresh install',
        'Kite.example.com default/a: status.phase: unset, but "Up" in a fresh install',
    ]


def test_kinds_of_one_name_in_different_groups_are_different_objects() -> None:
    knative = make("Service") | {"apiVersion": "serving.knative.dev/v1"}
    assert after_fault([[make("Service"), knative]], [make("Service")]) == [
        "Service.serving.knative.dev default/a: exists only in a fresh install"
    ]


def test_the_order_of_lists_and_the_resource_version_do_not_count() -> None:
    actual = conditions("B False", "A True") | {"spec": {"tags": ["y", "x"]}}
    actual["metadata"]["resourceVersion"] = "9"
    assert after_fault([[conditions("A True", "B False") | {"spec": {"tags": ["x", "y"]}}]], [actual]) == []


@pytest.mark.parametrize(
    ("expected", "actual"),
    [
        ({"args": ["-a", "-b"]}, {"args": ["-b", "-a"]}),
        ({"initContainers": [{"name": "a"}, {"name": "b"}]}, {"initContainers": [{"name": "b"}, {"name": "a"}]}),
        ({"ingress": [{}]}, {}),
        ({"podSelector": {}}, {}),
        ({"generation": 2}, {"generation": 1}),
        ({"observedGeneration": 2}, {"observedGeneration": 1}),
        ({"sourceResourceVersion": "2"}, {"sourceResourceVersion": "1"}),
        ({"child": LIVE_UID}, {"child": OLD_UID}),
    ],
)
def test_no_meaning_is_lost(expected: JsonObject, actual: JsonObject) -> None:
    assert after_fault([[kite(**expected)]], [kite(**actual)])


@pytest.mark.parametrize("scale", [1, 1000, 10**9])
def test_a_unix_time_may_differ_although_the_references_agree(scale: int) -> None:
    assert after_fault([[kite(at=NOW * scale)]], [kite(at=(NOW + 5) * scale)]) == []


def test_a_map_with_random_keys_may_have_any() -> None:
    assert after_fault([[kite(tokens={key: 1})] for key in "xyz"], [kite(tokens={"w": 1})]) == []


def test_random_names_are_counted() -> None:
    def run(*names: str) -> Objects:
        return [kite(worker=names[0]), *(make("Service", name) for name in names)]

    references = [run(f"a-{suffix}", "a-db") for suffix in ("x1", "y2", "z3")]
    assert after_fault(references, run("a-w4", "a-db")) == []
    assert after_fault(references, run("a-w4", "a-v5")) == [
        "Service default/a-db: exists only in a fresh install",
        "Service default/a-*: exists once more than in a fresh install",
    ]


def test_the_pattern_of_a_name_ends_before_a_date() -> None:
    masks = Masks().with_names([{f"a-20270115-10150{second}"} for second in range(3)])
    assert masks.prefixes == {"a-"}


def test_a_random_name_that_is_part_of_a_uid_leaves_the_uid_alone() -> None:
    masks = Masks(prefixes=frozenset(["0-"]))
    first, second = (State(step([make("Service", name, owner=LIVE_UID)]).snapshot, masks) for name in ("0-x", "0-0"))
    (key,) = first.keys
    assert first.fields(key) == second.fields(key)
    assert first.value(key, ("owner",)) == '"<UID of a Kite>"'


def test_copies_of_a_random_value_must_agree() -> None:
    references = [[secret(key=letter * 8), secret("b", key=letter * 8)] for letter in "xy"]
    assert after_fault(references, [secret(key="z" * 8), secret("b", key="z" * 8)]) == []
    assert after_fault(references, [secret(key="z" * 8), secret("b", key="w" * 8)]) == [
        "Secret default/b: data.key: differs from Secret default/a: data.key"
    ]


@pytest.mark.parametrize(
    ("password", "expected"), [("bbbbbbbb", []), ("dddddddd", ["Secret default/a: data.url: has a new random value"])]
)
def test_a_value_in_a_secret_may_change_if_it_keeps_its_random_part(password: str, expected: list[str]) -> None:
    first, second = ([secret(url=f"admin:{letter * 8}@database:1")] for letter in "ab")
    after = [secret(url=f"admin:{password}@database:2")]
    verdict = evaluator(first, second).evaluate(edit(second, [secret(url="admin:cccccccc@database:2")], after, after))
    assert [str(own.difference) for own in verdict.observations if own.step.phase is Phase.EDIT] == expected


def test_an_object_of_the_setup_that_only_one_run_has_written_is_compared() -> None:
    assert after_fault([[kite()]], [kite(), config("1")], originals=[config("1")]) == []
    assert after_fault([[kite()]], [kite(), config("2")], originals=[config("1")]) == [
        'ConfigMap default/a: data.value: "2", but "1" in a fresh install'
    ]
    assert after_fault([[kite()]], [kite()], originals=[config("1")], deleted=[config("1")]) == [
        "ConfigMap default/a: exists only in a fresh install"
    ]


@pytest.mark.parametrize(("seconds", "count"), [([0, 0.1, 0.2], 0), ([0, 1, 2], 1)])
def test_a_rejected_write_to_a_correct_object_counts_if_it_is_repeated(seconds: list[float], count: int) -> None:
    requests = [request("update", config("1"), 422, second) for second in seconds]
    assert len(after_fault([[config("1")]], [config("1")], requests=requests)) == count


def test_one_difference_stands_for_the_records_of_kopf() -> None:
    annotations = {"kopf/update": '{"success":false,"failure":false}', "kopf/last-handled-configuration": "{}"}
    retrying = make("Kite", metadata={"annotations": annotations})
    assert remaining(edit_verdict([kite()], [kite()], [retrying])) == [
        "Kite.example.com default/a: the kopf handler kopf/update has not finished"
    ]


def test_each_step_is_compared_and_a_difference_is_reported_where_it_begins() -> None:
    before = [kite(), config("1")]
    noted = kite(note="edited")
    assert remaining(edit_verdict(before, [kite(), config("2")], [noted, config("2")], [noted, config("2")])) == [
        'Kite.example.com default/a: status.note: "edited", but unset in a fresh install',
        'ConfigMap default/a: data.value: "2", but "1" in a fresh install',
    ]


@pytest.mark.parametrize(("undone", "count"), [("1", 0), ("0", 0), ("2", 1)])
def test_after_an_undo_a_field_may_be_as_in_the_reference_or_as_before_the_edit(undone: str, count: int) -> None:
    edited = edit([config("0")], [config("2")], [config("2")], [config(undone)])
    assert len(evaluator([config("1")]).evaluate(edited).observations) == count


def test_a_list_item_that_only_one_run_has_is_one_difference() -> None:
    assert after_fault([[conditions("Ready True")]], [conditions("Updating False Done")]) == [
        'Kite.example.com default/a: status.conditions[Ready]: unset, but {status: "True", type: "Ready"} in a fresh install',
        (
            'Kite.example.com default/a: status.conditions[Updating]: {reason: "Done", status: "False", type: "Updating"}, '
            "but unset in a fresh install"
        ),
    ]


def test_an_object_that_a_change_replaces_ends_as_in_a_fresh_install() -> None:
    objects = [make("Service")]
    assert remaining(edit_verdict(objects, objects, objects, deleted=objects)) == []


def test_a_random_value_must_also_agree_where_it_is_part_of_a_text_or_encoded() -> None:
    def run(password: str, in_url: str, encoded: str) -> Objects:
        bundle = base64.b64encode(encoded.encode() * 8).decode()
        return [secret(password=password * 8), secret("client", url=f"app:{in_url * 8}@db"), config(bundle)]

    references = [run(*"xxx"), run(*"yyy")]
    assert after_fault(references, run(*"zzz")) == []
    assert after_fault(references, run(*"zww")) == [
        "ConfigMap default/a: data.value: differs from Secret default/a: data.password",
        "Secret default/client: data.url: differs from Secret default/a: data.password",
    ]


def test_a_new_time_in_a_secret_is_no_lost_value() -> None:
    first, second, fresh, after = ([secret(file=f"# at 2027-01-15T08:00:0{second}.123456Z")] for second in range(4))
    assert remaining(evaluator(first, second).evaluate(edit(second, fresh, after, after))) == []


@pytest.mark.parametrize(("kept", "count"), [("ac", 1), ("a", 0)])
def test_a_claim_with_a_random_name_must_not_be_replaced_by_another(kept: str, count: int) -> None:
    def claims(letters: str) -> Objects:
        return [make("PersistentVolumeClaim", f"data-{letter * 5}", {"generateName": "data-"}) for letter in letters]

    source = evaluator(claims("vw"), claims("xy"))
    unfinished = edit(claims("ab"), claims("mn"[: len(kept)]), claims(kept), deleted=claims("b"))
    assert sum(own.step.phase is Phase.EDIT for own in source.evaluate(unfinished).observations) == count


def test_what_the_garbage_collector_deletes_with_a_deleted_object_may_be_created_again() -> None:
    owner = make("Service")
    owned = make("PersistentVolumeClaim", metadata={"ownerReferences": [{"uid": owner["metadata"]["uid"]}]})
    objects = [owner, owned, make("PersistentVolumeClaim", "other")]
    deletion = transcript(Deletion(1, key_of(owner)), step(objects), step(objects, Phase.DELETION, deleted=objects))
    assert remaining(evaluator(objects).evaluate(deletion)) == [
        "PersistentVolumeClaim default/other: was deleted and created again"
    ]


def pem(*lines: str) -> str:
    return "\n".join(["-----BEGIN CERTIFICATE-----", *lines, "-----END CERTIFICATE-----", ""])


@pytest.mark.parametrize("embed", [str, json.dumps, partial(textwrap.indent, prefix="  ")])
def test_a_certificate_is_random_as_a_whole(embed: Callable[[str], str]) -> None:
    def run(*lines: str, size: int = 1) -> Objects:
        return [secret(file=f"{embed(pem(*lines))} size={size}")]

    references = [run("Hour05", "x"), run("Hour05", "y")]
    assert after_fault(references, run("Hour06", "z", "longer==")) == []
    assert len(after_fault(references, run("Hour05", "z", size=2))) == 1


def test_settings_between_the_markers_of_a_pem_block_are_compared() -> None:
    def run(password: str, size: int) -> Objects:
        return [secret(file=pem(f"password = {password}", f"size = {size}"))]

    assert len(after_fault([run("a", 1), run("b", 1)], run("c", 2))) == 1


def test_a_fixed_certificate_beside_a_random_one_is_compared() -> None:
    def run(leaf: str, authority: str) -> Objects:
        return [config(pem(leaf) + pem("Authority", authority))]

    source = evaluator(run("a", "old"), run("b", "old"))
    assert remaining(source.evaluate(edit(run("c", "old"), run("d", "new"), run("c", "new")))) == []
    ignored = source.evaluate(edit(run("c", "old"), run("d", "new"), run("c", "old")))
    assert ignored.observations[0].difference.path == ("data", "value")
