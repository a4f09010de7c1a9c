"""What a summary says about the object or the list of a wait."""

from typing import Any, Final

import pytest

from tests.support.testing.sections import SectionBuilder

CONFIG_MAP: Final[dict[str, Any]] = {"group": "", "resource": "configmaps", "name": "a-config"}
LIST: Final[dict[str, Any]] = {"verb": "list", "name": "", "labelSelector": "app=web"}


@pytest.fixture
def trace() -> SectionBuilder:
    return SectionBuilder()


def details(trace: SectionBuilder) -> list[str]:
    """Return the lines below the first wait."""
    heading, _, *lines = trace.summary()
    assert heading == "Waited for:"
    return lines[: lines.index("Facts:")] if "Facts:" in lines else lines


def labels(**values: str) -> dict[str, Any]:
    return {"metadata": {"labels": values}}


def test_deployment_that_is_read_for_minutes_comes_before_the_errors_of_the_cleanup(trace: SectionBuilder) -> None:
    deployment: dict[str, Any] = {"group": "apps", "resource": "deployments", "name": "web"}
    trace.write(0, {"spec": {"replicas": 1}}, kind="Deployment", **deployment)
    trace.poll(1, 149, 2, **deployment)
    trace.request(150, "get", 501, group="", resource="nodes", subresource="proxy", namespace="", message="no")
    assert trace.summary() == [
        "Waited for:",
        "Deployment default/web: read 75 times in 148.0s by suite",
        "created with spec.replicas = 1 (create by operator)",
        "The object was not written between these reads. No watch received the last change.",
        "Facts:",
        "501 get /proxy Node a by suite: no",
    ]


def test_value_that_is_put_back_by_the_same_client(trace: SectionBuilder) -> None:
    for time, tier in enumerate(("a", "b", "a")):
        trace.write(time / 100, labels(tier=tier), "suite")
    trace.poll(1, 5)
    assert details(trace)[1:3] == [
        'metadata.labels.tier: "a" -> "b" (update by suite)',
        'metadata.labels.tier: "b" -> "a" (update by suite)',
    ]


def test_loop_does_not_push_out_the_edit_and_the_rejection_before_it(trace: SectionBuilder) -> None:
    trace.write(0, {"spec": {"lines": 1}}, "suite")
    trace.request(0.01, "patch", 422, "operator", attempted=[{"path": "spec.lines", "old": 1, "new": -1}])
    for number in range(1, 300):
        trace.write(number / 10, {"spec": {"lines": 1}, "status": {"seen": number}}, subresource="status")
    trace.poll(1, 30)
    assert details(trace) == [
        "created with spec.lines = 1 (create by suite)",
        "rejected with 422: spec.lines: 1 -> -1 (patch by operator)",
        "[after 297 changes not shown] status.seen: 297 -> 298 (update /status by operator)",
        "status.seen: 298 -> 299 (update /status by operator)",
    ]


def test_rejections_are_counted_together_only_if_they_have_the_same_fields(trace: SectionBuilder) -> None:
    trace.write(0, {})
    for time, path in enumerate(("status.phase", "status.phase", "status.url")):
        trace.request(time / 10, "update", 409, "operator", attempted=[{"path": path, "new": 1}])
    trace.poll(1, 5)
    assert details(trace)[1:3] == [
        "rejected with 409: status.phase = 1 (update by operator, 2 times so far)",
        "rejected with 409: status.url = 1 (update by operator)",
    ]


def test_writes_that_change_nothing_are_counted_and_are_writes(trace: SectionBuilder) -> None:
    trace.write(0, {})
    for time in (2, 3):
        trace.request(time, "patch", client="operator", emptyPatch=True)
    trace.poll(1, 5)
    assert details(trace)[1:] == [
        "changed nothing, since the patch was empty (patch by operator, 2 times so far)",
        "The object did not change between these reads. No watch received the last change.",
    ]


def test_watch_that_received_the_last_change(trace: SectionBuilder) -> None:
    trace.write(0, {})
    trace.add("delivery", 0, client="operator", name="", revisions=[trace.revision])
    trace.poll(1, 5)
    assert (
        details(trace)[-1]
        == "The object was not written between these reads. The last change reached a watch of operator."
    )


def test_watches_that_missed_the_last_change_are_described(trace: SectionBuilder) -> None:
    trace.request(0, "watch", client="operator", name="", namespace="other", labelSelector="app=db")
    trace.write(0.5, {})
    trace.poll(1, 5)
    assert details(trace)[-1].endswith(
        "No watch received the last change; operator began to watch in other with app=db earlier."
    )


def test_change_between_two_watches(trace: SectionBuilder) -> None:
    for time in (0, 3):
        trace.request(time, "watch", client="operator", name="", namespace="")
    trace.add("delivery", 0.2, user="admin", client="operator", name="", namespace="", ended=True, seconds=0.2)
    trace.write(0.5, {})
    trace.poll(1, 5)
    assert details(trace)[-1].endswith(
        "the last change; operator began to watch earlier, operator began to watch afterwards (1 had ended before the change)."
    )


def test_nothing_is_denied_if_the_trace_lacks_entries() -> None:
    trace = SectionBuilder(omitted=3)
    trace.write(0, {})
    trace.poll(1, 5)
    trace.poll(1, 5, code=404, name="b")
    text = "\n".join(trace.summary())
    assert "The trace is incomplete, and has no change between these reads." in text
    assert "the trace does not show what became of it" in text
    assert "Nothing" not in text
    assert "nobody" not in text


def test_delivery_is_not_denied_if_some_were_only_counted(trace: SectionBuilder) -> None:
    trace.write(0, {})
    trace.add("delivery", 0.5, name="", revisions=[99], repeats=4)
    trace.poll(1, 5)
    assert details(trace)[-1].endswith("The trace does not show whether a watch received the last change.")


def test_write_to_an_extension_server_is_not_said_to_change_nothing(trace: SectionBuilder) -> None:
    trace.request(2, "update", manager="")
    trace.poll(1, 5)
    assert details(trace) == ["The trace is incomplete, and has no change between these reads."]


def test_missing_object_is_shown_with_similar_ones_and_with_the_edit_before_it(trace: SectionBuilder) -> None:
    trace.write(0, {"spec": {"lines": 1}}, "suite")
    for namespace, name in (("default", "a-cfg"), ("other", "a-config"), ("other", "b")):
        trace.write(0.1, {}, kind="ConfigMap", **(CONFIG_MAP | {"namespace": namespace, "name": name}))
    trace.poll(1, 5, code=404, **CONFIG_MAP)
    assert trace.summary()[1:] == [
        "ConfigMap default/a-config: read 9 times in 4.0s by suite; the last read got 404",
        "The object was missing: nobody has created it since the trace began.",
        "These differ only in name or namespace: other/a-config, a-cfg.",
        "before the wait, Kite a: created with spec.lines = 1 (create by suite)",
        "No watch received that change.",
    ]


def test_edit_of_the_owner_is_shown_instead_of_a_later_one_of_its_sibling(trace: SectionBuilder) -> None:
    trace.write(0, {"spec": {"lines": 1}}, "suite")
    trace.write(0.1, {"metadata": {"ownerReferences": [{"kind": "Kite", "name": "a"}]}}, kind="ConfigMap", **CONFIG_MAP)
    trace.write(0.2, {"spec": {"lines": 2}}, "suite")
    trace.write(0.3, {"spec": {"lines": 3}}, "suite", name="b")
    trace.poll(1, 5, **CONFIG_MAP)
    assert details(trace)[-2] == "before the wait, Kite a: spec.lines: 1 -> 2 (update by suite)"


def test_object_that_a_later_test_creates_was_still_missing(trace: SectionBuilder) -> None:
    trace.poll(0, 20, 0.1, 404)
    trace.write(25, {})
    assert trace.summary()[1:] == [
        "Kite default/a: read 201 times in 20.0s by suite; the last read got 404",
        "The object was missing: operator created it later, at T.",
    ]


def test_short_wait_in_vain_is_shown_after_a_long_check_for_absence(trace: SectionBuilder) -> None:
    trace.poll(0, 10, code=404)
    trace.poll(10.1, 11.2, 0.1, code=404, **CONFIG_MAP)
    assert any(line.startswith("ConfigMap default/a-config: read") for line in details(trace))


def test_finalizer_that_a_cleanup_has_removed_is_named(trace: SectionBuilder) -> None:
    trace.write(0, {"metadata": {"deletionTimestamp": "2030-01-01T00:00:00Z", "finalizers": ["a.test/b"]}})
    trace.poll(1, 5)
    trace.write(6, None, "suite")
    assert "Its deletion was still waiting for the finalizers a.test/b." in details(trace)


def test_missing_object_names_who_deleted_it(trace: SectionBuilder) -> None:
    trace.write(0, {})
    trace.write(0.5, None, "cleaner")
    trace.poll(1, 5, code=404)
    assert details(trace)[-1] == "The object was missing: it was deleted by cleaner at T."


def test_denied_create_is_among_the_writes_of_a_missing_object(trace: SectionBuilder) -> None:
    trace.request(0.5, "create", 403, "operator", name="", deniedVerb="create")
    trace.poll(1, 5, code=404)
    assert details(trace)[0] == "rejected with 403 (create with an unknown name by operator)"


def test_empty_list_names_the_label_that_differs(trace: SectionBuilder) -> None:
    trace.write(0, labels(app="db"), name="db")
    trace.write(0, labels(name="web"), name="renamed")
    trace.write(0, labels(app="web"), name="far", namespace="other")
    trace.write(0, labels(app="db"), name="unrelated", namespace="other")
    trace.poll(2, 5, **LIST)
    assert trace.summary()[1:3] == [
        "the list of Kite in default with app=web: read 7 times in 3.0s by suite",
        (
            "No object in the trace was in the list at the last read: renamed lacks the label app, but has name=web, "
            "db has the label app=db, other/far is in another namespace."
        ),
    ]


def test_list_shows_the_writes_of_its_objects_alone(trace: SectionBuilder) -> None:
    trace.write(0, labels(app="web"), name="web")
    trace.write(0, labels(app="db"), name="db")
    trace.poll(2, 5, **LIST)
    assert details(trace) == [
        'default/web: created with metadata.labels.app = "web" (create by operator)',
        "Nothing in the list was written between these reads. No watch received the last change.",
        "Not in the list: db has the label app=db.",
    ]


def test_object_that_was_in_a_list_for_a_moment_is_shown(trace: SectionBuilder) -> None:
    for time, app in ((0, "db"), (3, "web"), (3.1, "db"), (4, "other")):
        trace.write(time, labels(app=app))
    trace.poll(2, 5, **LIST)
    assert details(trace)[1].endswith('default/a: metadata.labels.app: "web" -> "db" (update by operator)')


def test_nothing_is_claimed_about_a_list_with_a_field_selector(trace: SectionBuilder) -> None:
    trace.write(0, {"status": {"succeeded": 1}})
    trace.poll(2, 5, verb="list", name="", fieldSelector="status.successful=1")
    assert details(trace) == []


def test_delivery_is_not_denied_for_a_change_before_a_reset(trace: SectionBuilder) -> None:
    trace.write(0, {})
    trace.add("note", 0.5, category="reset")
    trace.poll(1, 5)
    assert details(trace)[-1].endswith("The trace does not show whether a watch received the last change.")


def test_creation_is_not_called_later_if_the_deletion_was_only_counted(trace: SectionBuilder) -> None:
    trace.write(0, {})
    trace.poll(1, 5, code=404)
    trace.write(9, {}, repeats=5)
    assert details(trace)[-1] == "The object was missing: the trace does not show what became of it."


def test_edit_that_ends_a_wait_is_shown(trace: SectionBuilder) -> None:
    trace.write(0, {})
    trace.poll(1, 7.5)
    trace.write(7.2, {"spec": {"lines": 3}}, "suite")
    assert details(trace)[-1] == "afterwards: spec.lines = 3 (update by suite)"


def test_watched_object_that_the_trace_lacks_is_not_called_missing(trace: SectionBuilder) -> None:
    trace.add("delivery", 5, ended=True, seconds=4)
    assert details(trace) == ["The trace does not have the object."]


def test_dry_run_is_among_the_writes(trace: SectionBuilder) -> None:
    trace.request(2, "create", 201, "operator", dryRun=True)
    trace.poll(1, 5, code=404)
    assert details(trace)[0] == "changed nothing, since it was a dry run (create by operator)"


def test_object_that_has_left_a_list_shows_how(trace: SectionBuilder) -> None:
    trace.write(0, labels(app="web"))
    trace.write(1.9, labels(app="db"))
    trace.poll(2, 5, **LIST)
    assert 'default/a: metadata.labels.app: "web" -> "db" (update by operator)' in details(trace)


def test_list_of_one_name_in_all_namespaces_finds_the_object(trace: SectionBuilder) -> None:
    trace.write(0, {})
    trace.poll(1, 5, verb="list", namespace="", fieldSelector="metadata.name=a")
    assert details(trace)[0] == "default/a: created (create by operator)"
