"""The three views in Chromium, with the demo."""

import pytest
from playwright.sync_api import expect

from tests.support.console.databases import OBJECT, OLD_OBJECT
from tests.support.console.editors import editor, retype
from tests.support.console.ui_process import DEMO, ui_process

pytestmark = pytest.mark.slow

ORDERS = "objects?resource=databases.demo.example.com&object=shop/orders"
PLAYGROUND = "playground?name=databases.demo.example.com"
PAGES = {
    "crds?field=.spec.users": "54.5%",
    "crds?tab=compare": "breaking",
    PLAYGROUND: "Create accepted",
    ORDERS: "Field managers",
}
"""Routes, each with a string that appears once it has loaded."""


def test_schema_tree_by_keyboard(page, visit) -> None:
    visit("crds")
    selected = page.get_by_role("treeitem", selected=True)
    for key in ("ArrowDown", "ArrowRight", "ArrowLeft", "ArrowDown"):  # spec, backup, collapse it, next field
        page.get_by_role("tree").press(key)
    expect(selected).to_contain_text("enum: postgres, mysql")
    page.reload()
    expect(page.get_by_label("Field details")).to_contain_text("the engine is immutable")
    page.keyboard.type("/cron")
    expect(page.locator(".field-name")).to_have_text(["Database", "spec", "backup", "schedule"])
    page.keyboard.press("Enter")
    expect(selected).to_contain_text("schedule")
    expect(page.get_by_role("tree")).to_be_focused()
    page.keyboard.type("/xyz")
    expect(page.get_by_text("No matching fields")).to_be_visible()


def test_costs_lint_and_versions(page, visit) -> None:
    visit("crds?tab=costs")
    expect(page.get_by_role("meter", name="rule budget").first).to_have_attribute("aria-valuenow", "54")
    page.get_by_role("link", name="spec.users[*] rule 1").click()
    expect(page.get_by_role("treeitem", selected=True)).to_contain_text("users")
    page.go_back()
    page.get_by_role("tab", name="Rule costs", selected=True).press("ArrowRight")
    expect(page.get_by_text("version-lacks-fields")).to_be_visible()
    page.keyboard.press("ArrowRight")
    expect(page.locator(".card", has_text='Unsupported value: "sqlite"')).to_contain_text("breaking")
    page.keyboard.press("Home")
    page.get_by_label("Version", exact=True).select_option("v1alpha1")
    expect(page.get_by_role("treeitem")).to_have_count(5)


def test_playground_follows_edits(page, visit) -> None:
    visit(PLAYGROUND)
    result = page.get_by_label("Result", exact=True)
    expect(result).to_contain_text("Create accepted")
    page.get_by_label("Reject unknown fields").uncheck()
    page.get_by_label("Test an update").check()
    retype(page, "Old object", OLD_OBJECT)
    retype(page, "Object", OBJECT)
    expect(page.locator("[data-label*='volumes cannot shrink']")).to_have_text("storageGiB: 100")
    expect(page.locator("[data-label=pruned]")).to_have_text("region: eu-west")
    page.get_by_label("Kubernetes").select_option("1.33")
    expect(result).to_contain_text('Invalid value: "integer": volumes cannot shrink')

    page.reload()
    for line, digits in ((9, "3"), (7, "99")):
        page.get_by_role("button", name=f"Object, line {line}").click()
        page.keyboard.press("Backspace")
        page.keyboard.type(digits)
    expect(result).to_contain_text("Update accepted")
    page.get_by_role("tab", name="Resulting object").click()
    expect(page.locator("[data-label=defaulted]")).to_have_text("backup:")

    page.get_by_label("Update /status").check()
    expect(result).to_contain_text("Status update accepted")

    page.once("dialog", lambda dialog: dialog.accept())
    page.get_by_role("button", name="Reset").click()
    expect(result).to_contain_text("Create accepted")
    page.get_by_role("button", name="Full").click()
    expect(editor(page, "Object")).to_contain_text("retentionDays")


def test_playground_starts_from_the_crd_that_objects_showed(page, visit) -> None:
    visit("objects")
    expect(page.get_by_role("heading", name="Database")).to_be_visible()
    link = page.get_by_role("link", name="Playground")
    expect(link).to_have_attribute("href", f"#/{PLAYGROUND}")
    page.get_by_role("link", name="ConfigMap").click()  # A built-in kind has no CRD to start from.
    expect(page.get_by_role("heading", name="ConfigMap")).to_be_visible()
    link.click()
    expect(editor(page, "CRD")).to_contain_text("databases.demo.example.com")


def test_objects_follow_an_operator(page, visit, ui) -> None:
    visit(ORDERS)
    expect(page.get_by_role("columnheader")).to_have_text(["Name", "Namespace", "Engine", "Replicas", "Phase", "Age"])
    ui.run_demo_operator()
    page.get_by_label("All columns").check()
    expect(page.get_by_role("row", name="orders")).to_contain_text("orders.shop.svc")
    expect(page.locator("[data-label=autoscaler]")).to_have_text("replicas: 5")
    expect(page.locator(".cm-line.manager-0", has_text="role: owner")).to_be_visible()
    page.get_by_role("tab", name="Changes").click()
    cards = page.get_by_role("article")
    expect(cards).to_contain_text(
        ["patch by autoscaler (admin)", "patch /status by database-operator (admin)", "Added"]
    )
    expect(cards.first.locator(".diff div", has_text="replicas")).to_have_text(["- replicas: 3", "+ replicas: 5"])
    page.get_by_role("tab", name="Events").click()
    expect(page.get_by_role("article")).to_contain_text(["Accepting connections at orders.shop.svc"])
    page.get_by_role("tab", name="Ownership").click()
    page.get_by_role("link", name="ConfigMap orders").click()
    page.get_by_role("link", name="Database orders").click()
    expect(page.get_by_role("heading", name="Database")).to_be_visible()
    expect(page.locator("section.panel")).to_be_focused()  # Escape closes only a panel that has the focus.
    page.keyboard.press("Escape")
    expect(page.get_by_role("tablist")).to_be_hidden()


def test_sign_in_as_a_restricted_user(page, ui) -> None:
    page.goto(ui.link)
    expect(page.get_by_role("tree")).to_be_visible()
    page.get_by_role("button", name="Sign out").click()
    assert "code" not in page.url
    page.get_by_label("Bearer token").fill("wrong")
    page.keyboard.press("Enter")
    expect(page.get_by_role("alert")).to_contain_text("does not accept")
    page.get_by_label("Bearer token").fill(token := ui.viewer_token("viewer"))
    page.keyboard.press("Enter")
    expect(page.get_by_text('cannot list resource "customresourcedefinitions"')).to_be_visible()
    assert token not in str(page.context.storage_state())

    page.get_by_role("link", name="Objects").click()
    page.get_by_role("link", name="ConfigMap").click()
    expect(page.get_by_text('cannot list resource "configmaps"')).to_be_visible()
    expect(page.get_by_text("If you have access to one namespace")).to_be_visible()
    page.get_by_label("Namespace").fill("default")
    page.keyboard.press("Enter")
    expect(page.get_by_role("link", name="kube-root-ca.crt")).to_be_visible()
    ui.api.delete("/api/v1/namespaces/default/serviceaccounts/viewer").raise_for_status()
    expect(page.get_by_label("Bearer token")).to_be_visible()


def test_invalid_crd_is_fixed_in_the_playground(page, tmp_path) -> None:
    (tmp_path / "crd.yaml").write_text((DEMO / "crd.yaml").read_text().replace(">= oldSelf", ">= oldSel"))
    with ui_process(tmp_path) as ui:
        page.goto(ui.link)
        page.get_by_role("link", name="Show the problems").click()
        page.get_by_role("link", name="Fix in playground").click()
        page.get_by_role("button", name="CRD, line").click()
        page.keyboard.type("f")
        page.get_by_role("button", name="Minimal").click()
        expect(page.get_by_text("Create accepted")).to_be_visible()
    retype(page, "Object", "a: b")
    expect(page.get_by_text("This needs the server")).to_be_visible()


@pytest.mark.parametrize(("theme", "width"), [("light", 1400), ("dark", 400)])
def test_accessibility(page, visit, axe_source, theme, width) -> None:
    page.emulate_media(color_scheme=theme)
    page.set_viewport_size({"width": width, "height": 900})
    page.add_init_script(axe_source)
    for route, loaded in PAGES.items():
        visit(route)
        page.get_by_text(loaded).first.wait_for()
        violations = page.evaluate("axe.run({preload: false}).then(results => results.violations)")
        assert [(route, node["html"], node["failureSummary"]) for each in violations for node in each["nodes"]] == []
        assert page.evaluate("document.documentElement.scrollWidth") == width


def test_chosen_theme_is_remembered(page, visit) -> None:
    visit("playground")
    page.get_by_label("Switch theme").click()
    page.reload()
    expect(page.get_by_text("Create accepted")).to_be_visible()
    expect(page.locator("html")).to_have_css("color-scheme", "dark")


def test_saved_files_are_reloaded(page, tmp_path) -> None:
    crd = (DEMO / "crd.yaml").read_text()
    (tmp_path / "crd.yaml").write_text(crd)
    maps = "".join(f"---\n{{apiVersion: v1, kind: ConfigMap, metadata: {{name: m{n}}}}}\n" for n in (10, 9))
    (tmp_path / "maps.yaml").write_text(maps)
    page.set_viewport_size({"width": 680, "height": 820})
    with ui_process(tmp_path) as ui:
        ui.patch("/api/v1/namespaces/default/configmaps/m9", data={"a": "b"})
        page.goto(ui.link)
        page.get_by_role("link", name="Playground", exact=True).click()
        expect(page.get_by_text("Create accepted")).to_be_in_viewport()
        retype(page, "Object", OLD_OBJECT + "\nmisspelled: 1")
        expect(page.get_by_text("Create rejected")).to_be_in_viewport()
        expect(page.get_by_text("Edited", exact=True)).to_be_visible()

        (tmp_path / "new.yaml").write_text("apiVersion: v1\nkind: [")
        expect(page.get_by_role("link", name="1 file problem")).to_be_visible()
        (tmp_path / "new.yaml").unlink()
        (tmp_path / "crd.tmp").write_text(crd.replace("cannot shrink", "only grow"))
        (tmp_path / "crd.tmp").replace(tmp_path / "crd.yaml")  # The console must not read it while it is empty.
        expect(page.get_by_role("alert")).to_contain_text("The CRD has changed")
        expect(page.get_by_role("link", name="file problem")).to_be_hidden()
        assert ui.api.get("/api/v1/namespaces/default/configmaps/m9").json()["data"] == {"a": "b"}

        page.goto(f"{ui.url}#/objects?resource=configmaps")
        page.get_by_label("Filter objects").fill("default/m")
        names = page.locator("tbody a")
        for expected in (["m9", "m10"], ["m10", "m9"]):
            page.get_by_role("button", name="Name", exact=True).click()
            expect(names).to_have_text(expected)
        page.get_by_label("Filter objects").press("ArrowDown")
        expect(names.first).to_be_focused()
