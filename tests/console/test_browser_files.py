"""The console in Chromium while the files of ``crdkit ui`` change, and on the CRDs of a real cluster."""

import json
from contextlib import closing
from pathlib import Path

import pytest
from playwright.sync_api import expect

from scripts.control_plane.processes import ADMIN_TOKEN, control_plane
from scripts.differential.servers import IS_AVAILABLE, RELEASE
from scripts.support.client import Client
from scripts.support.waiting import wait_until
from tests.support.checkers.crontabs import crontab, make_crd, schema, version
from tests.support.console.editors import editor, retype
from tests.support.console.ui_process import ui_process
from tests.support.requirements import Requirement

pytestmark = pytest.mark.slow

CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
CRONTABS = "/apis/example.com/v1/namespaces/default/crontabs"


def save(path: Path, *manifests: dict) -> None:
    """Replace a file in one step, so that the console cannot read it while it is empty."""
    path.with_suffix(".tmp").write_text("\n---\n".join(map(json.dumps, manifests)))
    path.with_suffix(".tmp").replace(path)


def crd_of(kind: str, plural: str, *versions: dict, **spec) -> dict:
    crd = make_crd(*versions, names={"kind": kind, "plural": plural}, **spec)
    return crd | {"metadata": {"name": f"{plural}.example.com"}}


def test_a_crd_that_others_use_is_kept(page, tmp_path) -> None:
    save(path := tmp_path / "crd.yaml", make_crd())
    with ui_process(path) as ui:
        ui.create(CRONTABS, "other", apiVersion="example.com/v1", kind="CronTab")
        save(path, crd_of("Other", "others"))
        page.goto(ui.link)
        page.get_by_role("link", name="1 file problem").click()
        expect(page.get_by_text("did not come from the files: CronTab default/other")).to_be_visible()
        assert ui.api.get(f"{CRONTABS}/other").is_success


def test_saving_a_crd_leaves_its_objects_alone(page, tmp_path) -> None:
    save(tmp_path / "crd.yaml", make_crd())
    save(tmp_path / "objects.yaml", crontab("changed", replicas=2), crontab("deleted"))
    with ui_process(tmp_path) as ui:
        ui.patch(f"{CRONTABS}/changed", spec={"replicas": 5})
        ui.api.delete(f"{CRONTABS}/deleted").raise_for_status()
        page.goto(ui.link)
        save(tmp_path / "crd.yaml", make_crd(version(openapi=schema(required=["status"]))))
        expect(page.get_by_role("link", name="2 file problems")).to_be_visible()
        page.goto(f"{ui.url}#/objects?resource=crontabs.example.com&object=default/changed")
        expect(page.locator("tbody a")).to_have_text(["changed"])
        expect(editor(page, "Object YAML")).to_contain_text("replicas: 5")


def test_the_original_gets_its_values_back_when_its_copy_is_renamed(page, tmp_path) -> None:
    save(path := tmp_path / "all.yaml", make_crd(), original := crontab(replicas=2))
    with ui_process(path) as ui:
        page.goto(ui.link)
        expect(page.get_by_role("button", name="Sign out")).to_be_visible()
        page.goto(f"{ui.url}#/objects?resource=crontabs.example.com&object=default/a")
        for name, replicas in (("a", 3), ("b", 2)):
            save(path, make_crd(), original, crontab(name, replicas=3))
            expect(editor(page, "Object YAML")).to_contain_text(f"replicas: {replicas}")
        expect(page.locator("tbody a")).to_have_text(["a", "b"])


def test_saving_a_file_updates_the_playground_and_leaves_its_focus(page, tmp_path) -> None:
    save(path := tmp_path / "crd.yaml", make_crd())
    with ui_process(path) as ui:
        page.goto(ui.link)
        expect(page.get_by_role("button", name="Sign out")).to_be_visible()
        page.goto(f"{ui.url}#/playground?name=crontabs.example.com")
        editor(page, "Object").press("ControlOrMeta+a")
        save(path, make_crd(version(openapi=schema(description="Saved again."))))
        expect(editor(page, "CRD")).to_contain_text("Saved again.")
        expect(page.get_by_text("Edited", exact=True)).to_be_hidden()
        page.keyboard.type("kind")
        expect(editor(page, "Object")).to_have_text("kind")


def test_objects_of_an_invalid_crd_are_listed_but_not_counted(page, tmp_path) -> None:
    save(tmp_path / "all.yaml", make_crd(scope="Wrong"), crontab("a"), crontab("b"))
    with ui_process(tmp_path) as ui:
        page.goto(ui.link)
        page.get_by_role("link", name="1 file problem").click()
        expect(page.get_by_text("not applied")).to_have_count(2)


def test_corrected_crd_replaces_the_earlier_one(page, tmp_path) -> None:
    save(tmp_path / "all.yaml", make_crd(), crontab())
    with ui_process(tmp_path) as ui:
        ui.patch(f"{CRONTABS}/a", metadata={"finalizers": ["example.com/stopped-operator"]})
        page.goto(ui.link)
        for kind, plural, name, scope in [
            ("CronTab", "jobs", "v1", "Namespaced"),
            ("CronTab", "jobs", "v1", "Cluster"),
            ("Job", "jobs", "v1", "Cluster"),
            ("Job", "jobs", "v2", "Cluster"),
        ]:
            obj = crontab(api=f"example.com/{name}") | {"kind": kind}
            save(tmp_path / "all.yaml", crd_of(kind, plural, version(name), scope=scope), obj)
            path = f"/apis/example.com/{name}/{'' if scope == 'Cluster' else 'namespaces/default/'}{plural}/a"
            wait_until(lambda path=path, kind=kind: f'"kind":"{kind}"' in ui.api.get(path).text)
            page.goto(f"{ui.url}#/crds?name={plural}.example.com")
            page.reload()
            expect(page.get_by_role("navigation", name="CRDs").get_by_role("link")).to_have_text([kind])
            expect(page.locator(".heading")).to_contain_text(f"{kind}{scope}")
            expect(page.get_by_label("Version", exact=True)).to_have_text(name)
            expect(page.get_by_role("link", name="file problem")).to_be_hidden()


def test_each_broken_crd_has_its_own_draft(page, tmp_path) -> None:
    save(tmp_path / "a.yaml", crd_of("Ant", "ants", scope="Wrong"))
    save(tmp_path / "b.yaml", crd_of("Bee", "bees", scope="Wrong"), crd_of("Cat", "cats", scope="Wrong"))
    fix = page.get_by_role("link", name="Fix in playground")
    with ui_process(tmp_path) as ui:
        page.goto(ui.link)
        page.get_by_role("link", name="3 file problems").click()
        fix.first.click()
        retype(page, "CRD", "kind: EditedAnt")
        save(tmp_path / "a.yaml", crd_of("Ant", "ants"))
        expect(page.get_by_role("alert")).to_contain_text("a.yaml no longer has this problem")
        expect(editor(page, "CRD")).to_have_text("kind: EditedAnt")
        for index, name in enumerate(["bees.example.com", "cats.example.com"]):
            page.get_by_role("link", name="2 file problems").click()
            fix.nth(index).click()
            expect(editor(page, "CRD")).to_contain_text(name)
            retype(page, "CRD", "kind: Edited")
        page.get_by_role("link", name="CRDs").click()
        expect(page.get_by_role("heading", name="Ant", level=1)).to_be_visible()
        page.get_by_role("link", name="Playground", exact=True).click()
        expect(editor(page, "CRD")).to_contain_text("ants.example.com")


def test_every_screen_has_one_notice_when_the_server_has_stopped(page) -> None:
    routes = ["crds", "files", "playground", "objects?resource=namespaces&object=default"]
    with ui_process() as ui:
        page.goto(ui.link)
        expect(page.get_by_text("No CRDs yet")).to_be_visible()
        tabs = [page.context.new_page() for _ in routes]
        for tab, route in zip(tabs, routes, strict=True):
            tab.goto(f"{ui.url}#/{route}")
            expect(tab.get_by_role("button", name="Sign out")).to_be_visible()
        signed_out = page.context.new_page()
        signed_out.goto(ui.url.replace("127.0.0.1", "localhost"))
        expect(signed_out.get_by_label("Bearer token")).to_be_visible()
    for tab in (*tabs, signed_out):
        expect(tab.get_by_role("alert")).to_have_text(["Cannot reach the server. Check that crdkit is still running."])
        expect(tab.get_by_text("Cannot reach the server")).to_have_count(1)


@Requirement.CONTROL_PLANE.skip_unless(IS_AVAILABLE)
def test_crds_of_a_real_cluster(page, monkeypatch, tmp_path) -> None:
    service = {"service": {"namespace": "operator", "name": "webhook"}}
    webhook = {"strategy": "Webhook", "webhook": {"conversionReviewVersions": ["v1"], "clientConfig": service}}
    converted = crd_of("Job", "jobs", version("v2"), version("v1", storage=False), conversion=webhook)
    owner = {"apiVersion": "v1", "kind": "Namespace", "name": "operator", "uid": "1"}
    converted["metadata"]["ownerReferences"] = [owner]
    save(tmp_path / "objects.yaml", crontab())
    with control_plane(RELEASE) as plane, closing(Client(plane.url, ADMIN_TOKEN)) as client:
        for crd in (make_crd(), converted):
            assert client.request("POST", CRDS, json.dumps(crd).encode()).status == 201
        monkeypatch.setenv("KUBECONFIG", str(plane.kubeconfig))
        with ui_process("cluster:", tmp_path) as ui:
            assert "Applied 3 of 3 objects" in ui.output
            page.goto(ui.link)
            for kind, count in (("CronTab", "1 object"), ("Job", "0 objects")):
                page.get_by_role("link", name="CRDs").click()
                page.get_by_role("link", name=kind).click()
                expect(page.get_by_role("heading", name=kind).first).to_be_visible()
                expect(page.get_by_role("tree")).to_contain_text("schedule")
                page.get_by_role("link", name="Playground", exact=True).click()
                expect(editor(page, "Object")).to_contain_text(f"kind: {kind}")
                expect(page.get_by_text("Create accepted")).to_be_visible()
                page.get_by_role("link", name="Objects").click()
                expect(page.get_by_text(count)).to_be_visible()
            page.get_by_role("link", name="1 file problem").click()
            expect(page.get_by_role("main")).to_contain_text("the owners' UIDs are from another cluster")

            # Saving a file reads the cluster again.
            patch = json.dumps({"spec": {"versions": [version(openapi=schema(description="Upgraded."))]}}).encode()
            headers = {"Content-Type": "application/merge-patch+json"}
            assert client.request("PATCH", f"{CRDS}/crontabs.example.com", patch, headers).status == 200
            ui.patch(f"{CRONTABS}/a", spec={"replicas": 5})
            save(tmp_path / "objects.yaml", crontab(), crontab("b"))
            page.goto(f"{ui.url}#/crds?name=crontabs.example.com")
            expect(page.get_by_label("Field details")).to_contain_text("Upgraded.")
            assert ui.api.get(f"{CRONTABS}/a").json()["spec"]["replicas"] == 5
