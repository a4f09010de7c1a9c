"""What the console keeps in Chromium's tabs and in the URL, and what its searches find."""

import json
import re

import pytest
from playwright.sync_api import expect

from tests.support.checkers.crontabs import make_crd, schema, version
from tests.support.console.databases import OLD_OBJECT
from tests.support.console.editors import editor, retype
from tests.support.console.ui_process import DEMO, ui_process

pytestmark = pytest.mark.slow

TEMPLATE = {"template": {"spec": {"containers": [{"name": "a", "image": "a"}]}}}

SPEC = {
    "type": "object",
    "description": "Has a zone.",
    "properties": {
        "days": {"type": "array", "items": {"type": "string", "description": "A weekday.", "enum": ["Monday"]}},
        "limits": {"type": "object", "additionalProperties": {"type": "string", "anyOf": [{"enum": ['"low"']}]}},
        "timezone": {"type": "string", "x-kubernetes-validations": [{"rule": "self != ''", "message": "is blank"}]},
        "zone": {"type": "string"},
    },
}


@pytest.fixture(scope="module")
def ui(tmp_path_factory):
    items = [{"metadata": {"name": f"item-{n:03}", "labels": {"shard": str(n % 20)}}} for n in range(300)]
    manifests = [make_crd(version(openapi=schema(SPEC))), {"apiVersion": "v1", "kind": "SecretList", "items": items}]
    path = tmp_path_factory.mktemp("manifests") / "more.yaml"
    path.write_text("\n---\n".join(map(json.dumps, manifests)))
    with ui_process(DEMO, path) as ui:
        yield ui


@pytest.mark.parametrize(("ending", "user"), [("sign-out", ""), ("sign-out", "b"), ("expiry", ""), ("expiry", "c")])
def test_tabs_keep_drafts_only_for_a_user_whose_session_has_expired(page, ui, ending, user) -> None:
    def sign_in(token: str) -> None:
        page.get_by_label("Bearer token").fill(token)
        page.keyboard.press("Enter")
        expect(page.get_by_role("button", name="Sign out")).to_be_visible()

    page.goto(ui.url)
    sign_in(ui.token)
    tabs = second, away = page.context.new_page(), page.context.new_page()
    for tab in tabs:
        tab.goto(f"{ui.url}#/playground?name=crontabs.example.com")
        retype(tab, "CRD", "kind: Confidential")
        expect(tab.get_by_text("CRD rejected")).to_be_visible()
    away.goto("about:blank")
    if ending == "sign-out":
        page.get_by_role("button", name="Sign out").click()
    else:
        page.evaluate("localStorage.setItem('crdkit.session', 'expired')")
    expect(second.get_by_label("Bearer token")).to_be_visible()
    sign_in(ui.viewer_token(user) if user else ui.token)
    away.go_back()
    is_kept = (ending, user) == ("expiry", "")
    for tab in tabs:
        expect(tab.get_by_role("button", name="Sign out")).to_be_visible()
        assert ("Confidential" in tab.evaluate("JSON.stringify(sessionStorage)")) == is_kept
        assert ("playground" in tab.url) == is_kept


def test_header_leads_to_the_one_draft_of_the_crd_that_was_shown(page, visit) -> None:
    visit("crds?name=databases.demo.example.com")
    page.get_by_role("link", name="Try in playground").click()
    retype(page, "Object", "kind: Draft")
    for kind, content in (("CronTab", "kind: CronTab"), ("Database", "kind: Draft")):
        page.get_by_role("link", name="CRDs").click()
        page.get_by_role("link", name=kind).click()
        expect(page.get_by_role("heading", name=kind).first).to_be_visible()
        page.get_by_role("link", name="Playground", exact=True).click()
        expect(editor(page, "Object")).to_contain_text(content)


def test_faults_of_the_old_object_are_on_its_lines(page, visit) -> None:
    visit("playground?name=databases.demo.example.com")
    page.get_by_label("Test an update").check()
    retype(page, "Object", OLD_OBJECT)
    retype(page, "Old object", OLD_OBJECT + "  replica: 2\n  tier: gold\nstatus:\n  phase: Odd")
    marked = editor(page, "Old object").locator("[data-label]")
    expect(marked).to_have_text(["replica: 2", "tier: gold", "phase: Odd"])
    expect(marked.first).to_have_attribute("data-label", 'unknown field "spec.replica"')
    expect(page.get_by_text("Update accepted")).to_be_visible()
    retype(page, "Old object", OLD_OBJECT.replace("Database", "Databas"))
    expect(marked).to_have_text(["kind: Databas"])
    retype(page, "Old object", OLD_OBJECT.replace("orders", "[orders]"))
    expect(marked).to_have_text(["name: [orders]"])
    expect(page.get_by_text("Update rejected")).to_be_visible()


def test_field_search(page, visit) -> None:
    visit("crds?name=crontabs.example.com")
    search = page.get_by_label("Search fields")
    for query, name in {"monday": "days", "weekday": "days", '"low"': "limits", "is blank": "timezone"}.items():
        search.fill(query)
        expect(page.locator("mark")).to_have_text([name])
    search.fill("zone")
    search.press("Enter")
    page.get_by_label("Filter CRDs").fill("cron")
    page.reload()
    expect(page.locator("mark")).to_have_text(["spec", "timezone", "zone"])
    expect(page.get_by_role("heading", name=".spec.zone")).to_be_visible()
    page.get_by_role("link", name="CronTab").click()
    expect(search).to_be_empty()
    expect(page.get_by_label("Filter CRDs")).to_have_value("cron")


def test_labels_are_filtered_as_by_kubectl(page, visit, ui) -> None:
    ui.create("/api/v1/namespaces", "labels")
    for name, labels in {"one": {"shard": "1", "tier": "Web"}, "two": {"shard": "2"}, "none": {}}.items():
        body = {"metadata": {"name": name, "labels": labels}}
        ui.api.post("/api/v1/namespaces/labels/podtemplates", json=body | TEMPLATE).raise_for_status()
    visit("objects?resource=podtemplates&namespace=labels")
    expected = {"tier=Web": ["one"], "tier=web": [], "shard!=1": ["none", "two"], "shard==2,tier!=Web": ["two"]}
    for selector, names in expected.items():
        page.get_by_label("Filter objects").fill(selector)
        expect(page.locator("tbody a")).to_have_text(names)


def test_age_of_an_event_is_that_of_its_event_time(page, visit, ui) -> None:
    ui.create("/api/v1/namespaces", "old-event")
    fields = {"reportingController": "a.test/b", "reportingInstance": "b", "action": "Did", "reason": "Done"}
    regarding = {"kind": "Namespace", "name": "old-event"}
    event = fields | {"type": "Normal", "eventTime": "2020-01-01T00:00:00.000000Z", "regarding": regarding}
    ui.create("/apis/events.k8s.io/v1/namespaces/default/events", "old", **event)
    visit("objects?resource=namespaces&object=old-event&tab=events")
    expect(page.locator(".panel article")).to_contain_text(re.compile(r"\d{4}d ago"))


def test_table_settings_are_in_the_url(page, visit) -> None:
    visit("objects?resource=secrets")
    names, search = page.locator("tbody a"), page.get_by_label("Filter objects")
    page.get_by_label("Filter resources").fill("secret")
    for change in (
        lambda: page.get_by_label("Namespace").select_option("default"),
        lambda: search.fill("item"),
        *[page.get_by_role("button", name="Name", exact=True).click] * 2,
    ):
        page.get_by_role("button", name="Next").click()
        expect(page.get_by_text("Page 2 of 3")).to_be_visible()
        change()
        expect(page.get_by_text("Page 1 of 3")).to_be_visible()
    page.get_by_role("button", name="Next").click()
    page.reload()
    expect(names.first).to_have_text("item-199")
    expect(search).to_have_value("item")
    expect(page.get_by_label("Filter resources")).to_have_value("secret")
    search.fill("shard=1 item-0")
    expect(names).to_have_text([f"item-0{tens}1" for tens in "86420"])

    visit("objects?resource=databases.demo.example.com&object=shop/orders&page=x&sort=y")
    page.get_by_label("All columns").check()
    page.get_by_role("button", name="kubectl-client-side-apply").click()
    page.reload()
    expect(page.get_by_role("columnheader", name="Endpoint")).to_be_visible()
    expect(page.get_by_role("button", pressed=True)).to_have_text("kubectl-client-side-apply")
    expect(names).to_have_count(5)


def test_terminating_objects_are_marked(page, visit, ui) -> None:
    maps = "/api/v1/namespaces/default/configmaps"
    owner = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "name": "owner",
        "uid": ui.create(maps, "owner")["metadata"]["uid"],
    }
    ui.create(maps, "held", {"finalizers": ["example.com/hold"], "ownerReferences": [owner]})
    ui.api.delete(f"{maps}/held").raise_for_status()
    visit("objects?resource=configmaps&object=default/owner&tab=ownership")
    expect(page.get_by_role("row").filter(has_text="Terminating")).to_contain_text(["held"])
    expect(page.locator(".card", has_text="ConfigMap held")).to_contain_text("Terminating")


def test_user_who_may_not_read_file_problems_is_told_so(page, ui) -> None:
    page.add_init_script(f"localStorage.setItem('crdkit.session', '{ui.sign_in(ui.viewer_token('reader'))}')")
    for route in ("files", "playground?file=a.yaml&problem=a"):
        page.goto(f"{ui.url}#/{route}")
        expect(page.get_by_role("main")).to_contain_text("needs permission to get /console/files")
