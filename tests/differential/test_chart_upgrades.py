"""Runs a table of chart upgrades with Helm, and compares what happens to each CRD with what ``crdkit diff`` reports."""

import subprocess
from contextlib import closing
from itertools import count

import pytest

from scripts.support.programs import version_of
from scripts.support.waiting import wait_until
from tests.support.checkers import chart_upgrades
from tests.support.checkers.chart_upgrades import APPLIED, DELETED, EXISTS, KEPT, NOT_OWNED, SKIPPED, UPGRADES
from tests.support.checkers.repository import write
from tests.support.differential import CRDS, Cluster, kubeconfig
from tests.support.programs import HELM_3, HELM_4, needs_helm

pytestmark = needs_helm
_NUMBERS = count()
RACE = "template to post-upgrade"
"""The hook creates the CRD again while the server is still deleting it, so the upgrade may or may not fail."""


@pytest.fixture
def client(server, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    write({"config": kubeconfig(server)})
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "config"))
    monkeypatch.setenv("KUBECACHEDIR", str(tmp_path / "cache"))
    with closing(server.connect()) as connection:
        yield connection


def upgrade(helm, release, side, *options):
    """Install or upgrade a release, and return Helm's error, or an empty string."""
    command = [helm, "upgrade", "--install", "--qps=1000", release, f"{release}/{side}", *options]
    result = subprocess.run(command, check=False, capture_output=True, text=True)
    return result.stderr if result.returncode else ""


def get_crd(client, plural):
    response = client.request("GET", f"{CRDS}/{plural}.example.com")
    assert response.status in (200, 404)
    return response.body if response.status == 200 else None


def observe(client, title, plural, before, error):
    """Return the outcome of an upgrade for the CRD of one row, which was ``before``."""
    crd = get_crd(client, plural)
    if before and not (crd and crd["metadata"]["uid"] == before["metadata"]["uid"]):
        return DELETED
    if crd and "deletionTimestamp" in crd["metadata"]:
        return DELETED
    if error:
        return next((text for text in (NOT_OWNED, EXISTS) if text in error), error)
    if crd and (not before or crd["spec"] != before["spec"]):
        return APPLIED
    placement = UPGRADES[title].new
    return SKIPPED if placement and placement.is_enabled else KEPT


def run_rows(client, helm, titles):
    """Run some rows as one release, and return the outcome of each."""
    release = f"chart{next(_NUMBERS)}"
    plurals = chart_upgrades.write_charts(release, titles)
    assert chart_upgrades.predictions(release, plurals) == {title: UPGRADES[title].prediction for title in titles}
    assert not upgrade(helm, release, "old")
    before = {plural: crd for plural in plurals.values() if (crd := get_crd(client, plural))}

    def is_discovered():
        response = client.request("GET", "/apis/example.com/v1")
        return response.status == 200 and before.keys() <= {item["name"] for item in response.body["resources"]}

    wait_until(is_discovered)
    error = upgrade(helm, release, "new", *(["--timeout=5s"] if RACE in titles else []))
    return {title: observe(client, title, plural, before.get(plural), error) for title, plural in plurals.items()}


@pytest.mark.parametrize("helm", [HELM_3, HELM_4])
def test_helm_does_what_diff_predicts(client, helm):
    expected = {title: row.helm_4 for title, row in UPGRADES.items()}
    if version_of(helm, "version", "--short") < (4, 0):
        expected |= {title: row.helm_3 for title, row in UPGRADES.items() if row.helm_3}
    # A failure ends the upgrade, so such a row needs its own release.
    failing = [RACE, *(title for title, outcome in expected.items() if outcome in (NOT_OWNED, EXISTS))]
    outcomes = run_rows(client, helm, [title for title in expected if title not in failing])
    for title in failing:
        outcomes |= run_rows(client, helm, [title])
    assert outcomes == expected


def test_deleted_crd_takes_its_objects_with_it(client):
    cluster = Cluster(client)
    (cluster.plural,) = chart_upgrades.write_charts("lost", ["template to pre-install"]).values()
    assert not upgrade("helm", "lost", "old")
    wait_until(lambda: cluster.apply("v1", {}).status == 201)
    assert not upgrade("helm", "lost", "new")
    wait_until(lambda: get_crd(client, cluster.plural) is None)
    assert not upgrade("helm", "lost", "old")
    wait_until(lambda: cluster.send("GET", cluster.path("v1", "")).status == 200)
    assert cluster.send("GET", cluster.path("v1")).status == 404


def test_take_ownership_lets_a_crd_join_the_release(client):
    plurals = chart_upgrades.write_charts("adopted", ["crds to template", "install hook to template"])
    assert not upgrade("helm", "adopted", "old")
    assert not upgrade("helm", "adopted", "new", "--take-ownership")
    assert [get_crd(client, plural)["metadata"]["generation"] for plural in plurals.values()] == [2, 2]
