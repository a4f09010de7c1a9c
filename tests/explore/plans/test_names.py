"""The copies of the samples with which neighbors and names are tried."""

from pathlib import Path

from crdkit.checkers.manifests.options import ReadOptions
from crdkit.explore.plans import copies, drift, names
from crdkit.explore.plans.samples import Samples
from crdkit.explore.runs.setup import Setup
from crdkit.explore.scenario import Apply, Release, Scenario, Step, read
from crdkit.explore.transcripts.histories import ReferenceRun, Renaming
from crdkit.explore.transcripts.keys import key_of
from crdkit.explore.verdicts.reference import Reference
from tests.support.explore.builders import Objects, evaluator_of, make, request, secret, step, transcript

SAMPLE = make("Kite", "web", spec={"license": "license", "login": "web-login", "tlsSecret": "tls", "image": "web"})
APPLIED = [secret("license"), SAMPLE]


def planned(applied: Objects, watched: str = "") -> tuple[Samples, Reference]:
    """Return the samples of an operator that creates the Secret ``tls``, and watches one namespace or all."""
    scenario = Scenario("scenario.yaml", [read(secret("web-login"), Path(), ReadOptions())])
    scenario.steps.append(Step("apply", Apply(applied)))
    requests = [request("watch", make("Kite", metadata={"namespace": watched})), request("create", secret("tls"), 201)]
    reference = evaluator_of(
        [transcript(ReferenceRun(0), step([*applied, secret("tls")], requests=requests))]
    ).reference
    return Samples(Setup(scenario, Release(scenario.setup)), reference), reference


def test_a_neighbor_gets_its_own_names_and_shares_the_other_objects() -> None:
    neighbor, *_ = names.neighbors(*planned(APPLIED))
    (objects,) = neighbor.manifests
    assert [obj["metadata"]["name"] for obj in objects] == ["web2-login", "license", "web2"]
    assert objects[-1]["spec"] == {"license": "license", "login": "web2-login", "tlsSecret": "tls2", "image": "web"}


def test_another_namespace_is_tried_only_if_the_operator_watches_it() -> None:
    _, neighbor = names.neighbors(*planned(APPLIED))
    assert [(obj["kind"], obj["metadata"].get("namespace")) for obj in neighbor.manifests[0]] == [
        ("Namespace", None),
        *[("Secret", "other-team")] * 2,
        ("Kite", "other-team"),
    ]
    assert [history.id for history in names.neighbors(*planned(APPLIED, "default"))] == ["neighbors:name"]


def test_the_dependencies_are_the_objects_that_a_sample_names_or_comes_with() -> None:
    samples, _ = planned([secret("other"), *APPLIED])
    assert [obj["metadata"]["name"] for obj in samples.dependencies()] == ["web-login", "other", "license"]


def test_a_dependency_may_be_in_another_namespace() -> None:
    samples, _ = planned([make("Secret", "license", {"namespace": "infra"}), SAMPLE])
    assert [obj["metadata"]["namespace"] for obj in samples.dependencies()] == ["default", "infra"]


def test_a_neighbor_never_has_the_name_of_a_sample() -> None:
    neighbor, *_ = names.neighbors(*planned([make("Kite", "a"), make("Kite", "a2")]))
    assert [obj["metadata"]["name"] for obj in neighbor.manifests[0]] == ["a3", "a23"]


def test_a_neighbor_gets_another_prefix_for_the_names_of_its_children() -> None:
    spec = {"namePrefix": "team", "nameOverride": "other", "type": "team"}
    samples, _ = planned([make("Kite", "web", spec=spec)])
    (copy,) = copies.renamed(samples, {"other": "other2"}, [key_of(secret("team-config"))]).manifests[0]
    assert copy["spec"] == spec | {"namePrefix": "team2"}


def test_wherever_the_long_names_are_cut_one_ends_in_a_hyphen() -> None:
    samples, _ = planned(APPLIED)
    unusual = [history.name for history in names.renamings(samples)]
    assert all(any(name[:length].endswith("-") for name in unusual) for length in range(2, 64))


def test_a_copy_gets_another_node_port() -> None:
    neighbors = names.neighbors(*planned([make("Kite", spec={"nodePort": 30000})]))
    assert [history.manifests[0][-1]["spec"] for history in neighbors] == [{"nodePort": 30037}] * 2


def test_a_renamed_sample_keeps_its_spec_and_others_follow_it() -> None:
    first = make("Kite", "web", spec={"image": "web"})
    samples, _ = planned([first, make("Kite", "backup", spec={"of": "web"})])
    *_, renamed, other = next(history for history in names.renamings(samples) if history.name == "1st").manifests[0]
    assert (renamed["metadata"]["name"], renamed["spec"], other["spec"]) == ("1st", first["spec"], {"of": "1st"})


def test_a_custom_resource_that_a_sample_names_can_arrive_late() -> None:
    pools = [make("Pool", name) | {"apiVersion": "example.com/v1"} for name in ("main", "unused")]
    histories = drift.plan(*planned([*pools, make("Kite", spec={"pool": "main"})]))
    late = [history.id for history in histories if history.id.startswith("drift:late:")]
    assert late == ["drift:late:Pool.example.com:default/main"]


def test_the_copy_of_a_namespace_has_its_annotations() -> None:
    samples, _ = planned([make("Namespace", "default", {"annotations": {"team": "a"}}), SAMPLE])
    assert copies.in_other_namespace(samples).manifests[0][0]["metadata"]["annotations"] == {"team": "a"}


def with_dot(*applied: dict) -> Renaming:
    return next(history for history in names.renamings(planned(applied)[0]) if history.name == "with.dot")


def test_a_new_name_changes_nothing_that_works_without_a_change() -> None:
    sample = make("Kite", "a", spec={"serviceName": "a", "secret": "a-key", "nodePort": 30000})
    others = [secret("a-key"), make("Kite", "a-large", spec={"nodePort": 30001})]
    history = with_dot(sample, *others)
    assert history.manifests == [[sample | {"metadata": sample["metadata"] | {"name": "with.dot"}}, *others]]
    assert history.changes == []


def test_a_history_with_a_new_name_lists_its_other_changes() -> None:
    history = with_dot(make("Kite", "web"), make("Kite", "backup", spec={"of": "web"}))
    assert str(history).endswith(
        'To go with that, metadata.name of Secret web-login is "with.dot-login", spec.of of Kite backup is "with.dot".'
    )


def test_each_copy_lists_its_changes() -> None:
    arguments = planned([make("Kite", spec={"nodePort": 30000})])
    histories = {history.id: str(history) for history in (*names.neighbors(*arguments), *drift.plan(*arguments))}
    listing = [history_id for history_id, text in histories.items() if "spec.nodePort of Kite a is 30037" in text]
    assert listing == ["neighbors:name", "neighbors:namespace", "drift:namespace"]


def test_a_secret_that_a_sample_may_find_by_either_name_has_both() -> None:
    history = with_dot(make("Kite", "a", spec={"database": "a"}), secret("a"))
    assert [obj["metadata"]["name"] for obj in history.manifests[0] if obj["kind"] == "Secret"] == ["with.dot", "a"]
    assert history.changes == ["Secret a has a copy with the new name"]
