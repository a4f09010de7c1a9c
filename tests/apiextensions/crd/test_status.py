from crdkit.apiextensions.crd import status
from crdkit.apimachinery.meta.version import V1_36
from tests.support.apiextensions.widgets import NOW, stored, widget

LATER = "2026-01-31T13:00:00Z"


def conditions(crd):
    """Summarize each condition as its type, status and reason."""
    return [f"{entry['type']}={entry['status']} {entry.get('reason', '')}" for entry in crd["status"]["conditions"]]


def status_updates(crd, *others):
    """Return the CRD after each status update that the controllers would make."""
    writes = []
    while (after := status.next_status(crd, [crd, *others], NOW, V1_36)) is not None:
        writes.append(after)
        crd = after
    return writes


def established(**names):
    return status_updates(stored(widget(names=names)))[-1]


def test_a_new_crd_gets_two_status_updates():
    writes = status_updates(stored(widget(names={"shortNames": ["wg"]})))
    assert [conditions(crd) for crd in writes] == [
        ["NamesAccepted=True NoConflicts", "Established=False Installing"],
        ["NamesAccepted=True NoConflicts", "Established=True InitialNamesAccepted"],
    ]
    assert writes[0]["status"]["acceptedNames"] == {
        "plural": "widgets", "singular": "widget", "shortNames": ["wg"], "kind": "Widget", "listKind": "WidgetList",
    }  # fmt: skip
    assert writes[1]["status"]["conditions"][1] == {
        "type": "Established",
        "status": "True",
        "lastTransitionTime": NOW,
        "reason": "InitialNamesAccepted",
        "message": "the initial names have been accepted",
    }


def test_free_names_are_accepted_despite_other_conflicts():
    other = established(shortNames=["wg", "wd"])
    writes = status_updates(
        stored(
            widget(names={"plural": "gadgets", "kind": "Widget", "singular": "gadget", "shortNames": ["wg", "wd", "x"]})
        ),
        other,
    )
    assert [conditions(crd) for crd in writes] == [
        ["NamesAccepted=False ListKindConflict", "Established=False NotAccepted"]
    ]
    assert writes[0]["status"]["acceptedNames"] == {"plural": "gadgets", "singular": "gadget", "kind": ""}
    assert writes[0]["status"]["conditions"][0]["message"] == '"WidgetList" is already in use'


def test_a_manually_established_crd_gets_a_transition_time():
    by_hand = stored(widget())
    by_hand["status"]["conditions"] = [
        {"type": "Established", "status": "True", "lastTransitionTime": None, "reason": "Mine", "message": "m"}
    ]
    (write,) = status_updates(by_hand)
    assert conditions(write) == ["Established=True Mine", "NamesAccepted=True NoConflicts"]
    assert write["status"]["conditions"][0] == {
        "type": "Established", "status": "True", "lastTransitionTime": NOW, "reason": "Mine", "message": "m",
    }  # fmt: skip


def test_a_wrong_non_structural_condition_is_removed():
    by_hand = established()
    by_hand["status"]["conditions"].insert(
        1, {"type": "NonStructuralSchema", "status": "True", "lastTransitionTime": NOW, "reason": "R"}
    )
    (write,) = status_updates(by_hand)
    assert conditions(write) == conditions(established())


def test_short_names_are_accepted_only_if_none_conflicts():
    gadget = widget(names={"plural": "gadgets", "kind": "Gadget", "shortNames": ["wg", "wd", "x"]})
    (write,) = status_updates(stored(gadget), established(shortNames=["wg", "wd"]))
    assert write["status"]["conditions"][0]["reason"] == "ShortNamesConflict"
    assert write["status"]["conditions"][0]["message"] == '["wg" is already in use, "wd" is already in use]'
    assert "shortNames" not in write["status"]["acceptedNames"]


def test_names_of_other_groups_do_not_matter():
    other = status_updates(stored(widget(group="example.org")))[-1]
    assert conditions(status_updates(stored(widget()), other)[-1]) == [
        "NamesAccepted=True NoConflicts",
        "Established=True InitialNamesAccepted",
    ]


def test_a_name_conflict_leaves_a_crd_established():
    mine = established()
    mine["spec"]["names"]["shortNames"] = ["gd"]
    (write,) = status_updates(
        mine, status_updates(stored(widget(names={"plural": "gadgets", "kind": "Gadget", "shortNames": ["gd"]})))[-1]
    )
    assert conditions(write) == ["NamesAccepted=False ShortNamesConflict", "Established=True InitialNamesAccepted"]


def test_reverting_a_name_change_keeps_the_condition():
    mine = established()
    mine["status"]["conditions"][0]["status"] = "False"
    assert status_updates(mine) == []


def test_cleared_conditions_are_not_restored():
    mine = established()
    mine["status"]["conditions"] = None
    assert status_updates(mine) == []


def test_an_invalid_ca_bundle_prevents_establishing():
    client = {"url": "https://a", "caBundle": "bm90IGEgcGVt"}
    conversion = {"strategy": "Webhook", "webhook": {"clientConfig": client, "conversionReviewVersions": ["v1"]}}
    writes = status_updates(stored(widget(conversion=conversion)))
    assert conditions(writes[-1]) == ["NamesAccepted=True NoConflicts", "Established=False InvalidCABundle"]
    mended = writes[-1] | {"spec": stored(widget())["spec"]}
    assert conditions(status_updates(mended)[-1]) == [
        "NamesAccepted=True NoConflicts",
        "Established=True InitialNamesAccepted",
    ]


def test_protected_groups_get_an_approval_condition():
    sent = widget(group="a.k8s.io")
    sent["metadata"]["annotations"] = {"api-approved.kubernetes.io": "unapproved, experimental"}
    condition = status_updates(stored(sent))[-1]["status"]["conditions"][2]
    assert condition == {
        "type": "KubernetesAPIApprovalPolicyConformant",
        "status": "False",
        "lastTransitionTime": NOW,
        "reason": "UnapprovedAnnotation",
        "message": 'not approved: "unapproved, experimental"',
    }


def test_deletion_in_three_writes():
    mine = established()
    mine["metadata"]["finalizers"] = ["example.com/mine"]
    marked = status.mark_for_deletion(mine, LATER)
    assert marked["metadata"]["deletionTimestamp"] == LATER
    assert marked["metadata"]["finalizers"] == ["example.com/mine", "customresourcecleanup.apiextensions.k8s.io"]
    begun = status.begin_cleanup(marked, LATER)
    assert begun is not None
    assert status.begin_cleanup(begun, LATER) is None
    finished = status.finish_cleanup(begun, LATER)
    assert [conditions(step)[-1] for step in (marked, begun, finished)] == [
        "Terminating=True InstanceDeletionPending",
        "Terminating=True InstanceDeletionInProgress",
        "Terminating=False InstanceDeletionCompleted",
    ]
    assert finished["metadata"]["finalizers"] == ["example.com/mine"]
    assert status.needs_cleanup(begun)
    assert not status.needs_cleanup(finished)
    assert "finalizers" not in status.finish_cleanup(status.mark_for_deletion(established(), LATER), LATER)["metadata"]
    assert mine["metadata"] == established()["metadata"] | {"finalizers": ["example.com/mine"]}


def test_a_crd_that_was_never_established_has_nothing_to_delete():
    finished = status.finish_cleanup(status.mark_for_deletion(stored(widget()), NOW), NOW)
    assert conditions(finished) == ["Terminating=False NeverEstablished"]


def test_last_transition_time_changes_only_with_the_status():
    marked = status.mark_for_deletion(established(), NOW)
    failed = status.fail_cleanup(marked, LATER, "could not list instances: no such version")
    assert failed is not None
    condition = failed["status"]["conditions"][-1]
    assert (condition["reason"], condition["lastTransitionTime"]) == ("InstanceDeletionFailed", NOW)
    assert status.fail_cleanup(failed, LATER, "could not list instances: no such version") is None
