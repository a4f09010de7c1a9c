"""The console in Chromium with hostile strings, Secrets, large inputs and broken watches."""

import base64
import json

import pytest
from playwright.sync_api import expect

from crdkit.apimachinery.gocompat import yaml
from scripts.support.waiting import wait_until
from tests.support.console.editors import editor, retype
from tests.support.console.ui_process import ui_process

pytestmark = pytest.mark.slow

CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
DEFAULT = "/api/v1/namespaces/default"
HOSTILE = "</script><img id=injected src=//evil.example onerror=alert(1)>"
MAX_INT64 = 2**63 - 1


@pytest.fixture(scope="module")
def ui(tmp_path_factory):
    items = [{"metadata": {"name": f"item-{number:04}", "namespace": "many"}} for number in range(2000)]
    path = tmp_path_factory.mktemp("manifests") / "many.json"
    path.write_text(json.dumps({"apiVersion": "v1", "kind": "SecretList", "items": items}))
    with ui_process(path) as ui:
        yield ui


def object_schema(properties: dict) -> dict:
    return {"type": "object", "properties": properties}


def create_crd(ui, kind: str, spec: dict, **version) -> dict:
    plural, schema = f"{kind.lower()}s", {"openAPIV3Schema": object_schema({"spec": spec})}
    versions = [{"name": "v1", "served": True, "storage": True, "schema": schema, **version}]
    names = {"kind": kind, "plural": plural}
    return ui.create(
        CRDS, f"{plural}.test.io", spec={"group": "test.io", "scope": "Cluster", "names": names, "versions": versions}
    )


def test_hostile_strings_and_large_integers_are_shown_verbatim(page, visit, ui) -> None:
    def check(route: str, *strings: str) -> None:
        visit(route)
        for string in strings:
            expect(page.get_by_role("main")).to_contain_text(string)
        assert page.locator("#injected").count() == 0

    fields = {
        name: {"type": "string", "default": HOSTILE} for name in (HOSTILE, "__proto__", "constructor", "toJSON", "no")
    }
    schema = object_schema(fields | {"big": {"type": "integer", "default": MAX_INT64}})
    schema |= {
        "description": f"about {HOSTILE}",
        "x-kubernetes-validations": [{"rule": f"self.no == '{HOSTILE}'", "message": HOSTILE}],
    }
    create_crd(
        ui, "Trap", schema, additionalPrinterColumns=[{"name": HOSTILE, "type": "string", "jsonPath": ".spec.no"}]
    )
    check("crds?name=traps.test.io&field=.spec", f"about {HOSTILE}", str(MAX_INT64), "of the rule budget")
    check("playground?name=traps.test.io&tab=object", f"__proto__: {HOSTILE}", f'"no": {HOSTILE}', f"big: {MAX_INT64}")
    retype(page, "Object", "apiVersion: test.io/v1\nkind: Trap\nmetadata: {name: a}\nspec: {'no': x}")
    check("playground?name=traps.test.io", f"Invalid value: {HOSTILE}")

    route = "objects?resource=traps.test.io&object=a"
    check(route, "No traps")
    owner = {"apiVersion": "javascript:alert(1)/v1", "kind": "Owner", "name": HOSTILE, "uid": "1"}
    ui.create(
        f"/apis/test.io/v1/traps?fieldManager={HOSTILE}",
        "a",
        {"ownerReferences": [owner]},
        apiVersion="test.io/v1",
        kind="Trap",
        spec={},
    )
    ui.create(f"{DEFAULT}/events", "a", involvedObject={"kind": "Trap", "name": "a"}, message=f"event {HOSTILE}")
    check(route, f"Field managers{HOSTILE}", f"big: {MAX_INT64}")
    check(f"{route}&tab=changes", f"+ constructor: {HOSTILE}")
    check(f"{route}&tab=events", f"event {HOSTILE}")
    check(f"{route}&tab=ownership", f"Owner {HOSTILE}")
    check(f"objects?resource={HOSTILE}", f"does not serve {HOSTILE}")


def test_secret_values_are_hidden_until_revealed(page, visit, ui) -> None:
    old, new = (base64.b64encode(value).decode() for value in (b"old password", b"new password"))
    annotations = {"kubectl.kubernetes.io/last-applied-configuration": json.dumps({"data": {"password": old}})}
    ui.create(f"{DEFAULT}/secrets", "login", {"annotations": annotations}, data={"password": old})

    def check_hidden(parameters: str, placeholder: str) -> None:
        visit(f"objects?resource=secrets&namespace=default&{parameters}")
        expect(page.get_by_role("main")).to_contain_text(f"password: {placeholder}")
        assert [value for value in (old, new, "old password", "new password") if value in page.content()] == []

    check_hidden("object=default/login", "(hidden)")
    ui.patch(f"{DEFAULT}/secrets/login", data={"password": new, "binary": "/w=="})
    check_hidden("object=default/login&tab=changes", "(hidden, changed)")
    page.get_by_label("Reveal values").check()
    expect(page.get_by_role("article").first).to_contain_text("+ password: new password")
    page.get_by_role("tab", name="YAML").click()
    expect(editor(page, "Object YAML")).to_contain_text("data: binary: /w==")
    expect(page.locator(".cm-line.manager-0", has_text="password: new password")).to_be_visible()
    page.get_by_role("tab", name="Changes").click()
    ui.api.delete(f"{DEFAULT}/secrets/login").raise_for_status()
    expect(page.get_by_role("article")).to_have_count(3)
    check_hidden("changes=all", "(hidden)")
    check_hidden("object=default/login", "(hidden)")


def test_crd_with_ten_thousand_fields(page, visit, ui) -> None:
    leaf = {"type": "string", "description": "One of very many fields, with a description of ordinary length."}
    group = object_schema({f"field{number:02}": leaf for number in range(100)})
    create_crd(ui, "Giant", object_schema({f"group{number:02}": group for number in range(100)}))
    visit("crds?name=giants.test.io")
    page.get_by_role("button", name="Expand all").click()
    page.get_by_role("tree").press("End")
    expect(page.get_by_role("heading", name=".spec.group99.field99")).to_be_visible()
    expect(page.get_by_role("treeitem", selected=True)).to_be_in_viewport()
    assert page.get_by_role("treeitem").count() < 200
    page.get_by_label("Search fields").fill("group42.field07")
    expect(page.locator(".field-name")).to_have_text(["Giant", "spec", "group42", "field07"])
    page.get_by_role("link", name="Try in playground").click()
    expect(page.get_by_text("Create accepted")).to_be_visible(timeout=90_000)


def test_thousands_of_objects(page, visit) -> None:
    visit("objects?resource=secrets&namespace=many")
    expect(page.get_by_text("2,000 objects")).to_be_visible()
    page.get_by_role("button", name="Next").click()
    expect(page.locator("tbody a").first).to_have_text("item-0100")
    page.get_by_label("Filter objects").fill("item-1999")
    expect(page.locator("tbody a")).to_have_text(["item-1999"])


def test_table_recovers_from_a_lost_connection_and_an_expired_watch(page, visit, ui) -> None:
    ui.create(f"{DEFAULT}/configmaps", "doomed")
    page.route("**/*watch=true*", lambda route: route.abort())
    visit("objects?resource=configmaps&namespace=default&changes=all")
    expect(page.get_by_role("alert")).to_contain_text("reconnecting")
    ui.api.delete(f"{DEFAULT}/configmaps/doomed").raise_for_status()
    expired = json.dumps({"type": "ERROR", "object": {"code": 410, "message": "too old"}}) + "\n"
    page.route("**/*watch=true*", lambda route: route.fulfill(body=expired), times=1)
    expect(page.get_by_role("link", name="doomed")).to_be_hidden()
    expect(page.get_by_role("article").first).to_contain_text("Deleteddefault/doomed")
    page.unroute_all()
    expect(page.get_by_text("Live", exact=True)).to_be_visible()


def test_hidden_tab_releases_its_connection_and_catches_up(page, visit, ui) -> None:
    set_hidden = """value => {
        Object.defineProperty(document, "hidden", {value, configurable: true});
        document.dispatchEvent(new Event("visibilitychange", {bubbles: true}));
    }"""
    visit("objects?resource=configmaps&namespace=default&changes=all")
    expect(page.get_by_text("Live", exact=True)).to_be_visible()
    with page.expect_event("requestfailed", lambda request: "watch=true" in request.url):
        page.evaluate(set_hidden, True)
    ui.create(f"{DEFAULT}/configmaps", "unseen")
    ui.patch(f"{DEFAULT}/configmaps/unseen", data={"a": "b"})
    page.evaluate(set_hidden, False)
    expect(page.get_by_role("article").filter(has_text="unseen")).to_contain_text(["Modified", "Added"])


def test_live_update_keeps_the_scroll_position(page, visit, ui) -> None:
    ui.create(f"{DEFAULT}/configmaps", "long", data={f"key{number:03}": "old" for number in range(300)})
    visit("objects?resource=configmaps&object=default/long")
    page.locator(".cm-scroller").evaluate("scroller => scroller.scrollTo(0, 3000)")
    expect(page.get_by_text("key160: old")).to_be_in_viewport()
    ui.patch(f"{DEFAULT}/configmaps/long", data={"key160": "new", "key299": "new"})
    expect(page.get_by_text("key160: new")).to_be_in_viewport()


def test_table_follows_new_printer_columns(page, visit, ui) -> None:
    (version,) = create_crd(ui, "Shape", object_schema({"color": {"type": "string"}}))["spec"]["versions"]
    ui.create("/apis/test.io/v1/shapes", "a", apiVersion="test.io/v1", kind="Shape", spec={"color": "red"})
    visit("objects?resource=shapes.test.io")
    expect(page.get_by_role("columnheader")).to_have_text(["Name", "Age"])
    version["additionalPrinterColumns"] = [
        {"name": name, "type": "string", "jsonPath": ".spec.color"} for name in ("Color", "Age")
    ]
    ui.patch(f"{CRDS}/shapes.test.io", spec={"versions": [version]})
    expect(page.get_by_role("cell")).to_have_text(["a", "red", "red"])


def test_playground_gets_the_exact_crd_and_keeps_edits_after_its_deletion(page, visit, ui) -> None:
    strings = ["y", "010", "0X1F", "-0o7", "1e1_0", "a\u2028b", "a\x85b", "a\x7f", "\ta\nb", " \n"]
    crd = create_crd(ui, "Quirk", {"type": "string", "enum": strings})
    with page.expect_request("**/console/tools") as sent:
        visit("playground?name=quirks.test.io")
    assert yaml.decode(sent.value.post_data_json["crd"].encode())[0]["spec"] == crd["spec"]
    retype(page, "Object", "kind: Edited")
    ui.api.delete(f"{CRDS}/quirks.test.io").raise_for_status()
    wait_until(lambda: ui.api.get(f"{CRDS}/quirks.test.io").status_code == 404)
    page.reload()
    expect(page.get_by_role("alert")).to_contain_text("not found")
    expect(editor(page, "Object")).to_have_text("kind: Edited")


def test_field_managers_of_maps_sets_and_keyed_lists(page, visit, ui) -> None:
    pair = object_schema({"a": {"type": "string"}, "b": {"type": "string"}})
    keyed = {"x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["a"]}
    properties = {
        "keyed": {"type": "array", "items": pair | {"required": ["a"]}, **keyed},
        "map": pair,
        "set": {"type": "array", "items": {"type": "string"}, "x-kubernetes-list-type": "set"},
    }
    create_crd(ui, "Share", object_schema(properties))
    visit("objects?resource=shares.test.io&object=a")
    expect(page.get_by_text("No shares")).to_be_visible()
    for manager, spec in {
        "one": {"keyed": [{"a": "<key>"}], "map": {}},
        "two": {"keyed": [{"a": "<key>", "b": "item"}], "map": {"a": "entry"}},
        "three": {"set": ["<member>"]},
    }.items():
        ui.api.patch(
            f"/apis/test.io/v1/shares/a?fieldManager={manager}",
            json={"apiVersion": "test.io/v1", "kind": "Share", "metadata": {"name": "a"}, "spec": spec},
            headers={"Content-Type": "application/apply-patch+yaml"},
        ).raise_for_status()
    for label, lines in {
        "one + two": ["<key>"],
        "one": ["map:"],
        "two": ["item", "entry"],
        "three": ["member"],
    }.items():
        expect(page.locator(f"[data-label='{label}']")).to_contain_text(lines)
