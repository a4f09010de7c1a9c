"""The console in Chromium, with a CRD whose webhook renames a field."""

import itertools
import re
import threading
from collections.abc import Iterator

import pytest
from playwright.sync_api import expect

from scripts.support.waiting import wait_until
from tests.support.checkers.conversions import by_spec, move
from tests.support.checkers.widgets import array, integer, keyed, manifest, string, struct, version
from tests.support.console.editors import editor, retype
from tests.support.conversion_webhook import Panic, conversion_webhook

pytestmark = pytest.mark.slow

CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
PORTS = array(struct({"name": string()}, required=["name"]), **keyed("name"))
OLD, NEW = (struct({name: string(), "size": integer(), "ports": PORTS}) for name in ("host", "hostname"))
RENAME = by_spec(move("host", "hostname"), move("hostname", "host"))
"""Converts between v1, which has ``host``, and v2."""
_numbers = itertools.count()


def install(ui, conversion: dict) -> str:
    """Create a CRD that stores the deprecated v1 and prefers v2, and an object in v1. Return the CRD's plural."""
    plural = f"site{next(_numbers)}s"
    versions = version(NEW, "v2"), version(OLD, deprecated=True), version(OLD, "v1alpha1", served=False)
    ui.api.post(CRDS, json=manifest(*versions, plural=plural, conversion=conversion)).raise_for_status()
    path = f"/apis/example.com/v1/namespaces/default/{plural}"
    wait_until(lambda: ui.api.get(path).is_success)
    spec = {"host": "a.example.com", "size": 1, "ports": [{"name": "http"}]}
    ui.create(f"{path}?fieldManager=legacy", "blog", apiVersion="example.com/v1", kind=plural[:-1].title(), spec=spec)
    return plural


@pytest.fixture(scope="module")
def sites(ui) -> Iterator[str]:
    with conversion_webhook(RENAME) as conversion:
        yield f"{install(ui, conversion)}.example.com"


def test_objects_are_read_in_the_chosen_version(page, visit, sites) -> None:
    visit(f"crds?name={sites}&version=v1")
    page.get_by_role("link", name="View objects").click()
    page.get_by_role("link", name="blog").click()
    expect(editor(page, "Object YAML")).to_contain_text("host: a.example.com")
    versions = page.get_by_label("Version", exact=True)
    expect(versions.get_by_role("option")).to_have_text(["v2", "v1 (storage, deprecated)"])
    versions.select_option("v2")
    expect(editor(page, "Object YAML")).to_contain_text("hostname: a.example.com")
    page.go_back()
    expect(editor(page, "Object YAML")).to_contain_text("host: a.example.com")

    visit(f"objects?resource={sites}&version=v1alpha1")
    expect(page.get_by_role("alert")).to_have_text("The server does not serve v1alpha1, so this is v2.")


def test_a_built_in_kind_has_versions_too(page, visit) -> None:
    visit("objects?resource=horizontalpodautoscalers.autoscaling")
    page.get_by_label("Version", exact=True).select_option("v1")
    expect(page.get_by_text("autoscaling/v1")).to_be_visible()
    expect(page.get_by_text("No horizontalpodautoscalers")).to_be_visible()


def test_the_storage_version_is_offered_while_the_webhook_is_down(page, visit, ui) -> None:
    with conversion_webhook(RENAME) as stopped:
        pass
    visit(f"objects?resource={install(ui, stopped)}.example.com")
    expect(page.get_by_text("conversion webhook for example.com/v1")).to_be_visible()
    page.get_by_role("link", name="Read the objects in v1").click()
    expect(page.get_by_role("link", name="blog")).to_be_visible()
    expect(page.get_by_role("alert")).to_be_hidden()


def test_a_table_is_not_live_while_a_new_object_cannot_be_converted(page, visit, ui) -> None:
    is_down = threading.Event()

    def convert(obj, api_version):
        if is_down.is_set():
            raise Panic(503)
        return RENAME(obj, api_version)

    live = page.get_by_text("Live", exact=True)
    with conversion_webhook(convert) as conversion:
        plural = install(ui, conversion)
        visit(f"objects?resource={plural}.example.com")
        expect(live).to_be_visible()
        is_down.set()
        path = f"/apis/example.com/v1/namespaces/default/{plural}"
        ui.create(path, "shop", apiVersion="example.com/v1", kind=plural[:-1].title())
        expect(page.get_by_text("Not up to date")).to_be_visible()
        expect(live).to_be_hidden()
        is_down.clear()
        expect(page.locator("tbody a")).to_have_text(["blog", "shop"])
        expect(live).to_be_visible()


def test_a_manager_of_another_version_is_labeled(page, visit, sites, axe_source) -> None:
    page.add_init_script(axe_source)
    visit(f"objects?resource={sites}&object=default/blog")
    expect(page.get_by_role("button", name="legacy (v1)")).to_be_visible()
    expect(page.locator(".cm-line.manager-0", has_text="size: 1")).to_be_visible()
    note = page.get_by_role("note")
    expect(note).to_contain_text("legacy manages spec.host in v1.")
    assert page.evaluate("axe.run({preload: false}).then(results => results.violations)") == []
    note.get_by_role("link", name="v1").click()
    expect(page.get_by_role("button", name="legacy", exact=True)).to_be_visible()
    expect(page.locator(".cm-line.manager-0", has_text="host: a.example.com")).to_be_visible()
    expect(note).to_be_hidden()


@pytest.mark.parametrize("panel", ["object=default/blog&tab=changes", "changes=all"])
def test_a_change_in_another_version_is_labeled(page, visit, sites, panel) -> None:
    visit(f"objects?resource={sites}&{panel}")
    change = page.get_by_role("article")
    expect(change).to_contain_text("stored as v1 The fields may differ from those of v2.")
    page.get_by_label("Version", exact=True).select_option("v1")
    expect(change).to_contain_text("host: a.example.com")
    expect(change).not_to_contain_text("stored as")


def test_a_deleted_object_is_labeled_with_its_stored_version(page, visit, ui) -> None:
    plural = install(ui, {"strategy": "None"})
    ui.api.delete(f"/apis/example.com/v1/namespaces/default/{plural}/blog").raise_for_status()
    visit(f"objects?resource={plural}.example.com&object=default/blog")
    expect(page.get_by_text("stored as v1", exact=True)).to_be_visible()


def test_the_playground_keeps_an_edited_object_for_each_version(page, visit, sites) -> None:
    def open_playground(name: str) -> None:
        page.get_by_role("link", name="CRDs", exact=True).click()
        page.get_by_label("Version", exact=True).select_option(name)
        link = page.get_by_role("link", name="Try in playground")
        expect(link).to_have_attribute("href", re.compile(f"version={name}$"))
        link.click()
        expect(editor(page, "Object")).to_contain_text(f"example.com/{name}")

    visit(f"crds?name={sites}")
    expect(page.get_by_role("tree")).to_be_visible()
    open_playground("v2")
    retype(page, "Object", "apiVersion: example.com/v2\nedited: true")
    page.get_by_label("Reject unknown fields").uncheck()
    open_playground("v1")
    expect(page.get_by_label("Reject unknown fields")).not_to_be_checked()
    open_playground("v2")
    expect(editor(page, "Object")).to_contain_text("edited: true")


def test_the_list_of_versions_has_marks(page, visit, sites) -> None:
    visit(f"crds?name={sites}")
    options = page.get_by_label("Version", exact=True).get_by_role("option")
    expect(options).to_have_text(["v2", "v1 (storage, deprecated)", "v1alpha1 (not served)"])


def test_a_comparison_starts_with_an_upgrade(page, visit, sites) -> None:
    visit(f"crds?name={sites}&tab=compare")
    source, target = page.get_by_label("For a client that moves from"), page.get_by_label("to", exact=True)
    for shown, old, new in (("v1alpha1", "v1alpha1", "v1"), ("v1", "v1alpha1", "v1"), ("v2", "v1", "v2")):
        page.get_by_label("Version", exact=True).select_option(shown)
        expect(source).to_have_value(old)
        expect(target).to_have_value(new)
    expect(page.locator(".card", has_text="field added")).to_contain_text("spec.hostname")
    target.select_option("v1")
    expect(source).to_have_value("v2")
    expect(page.locator(".card", has_text="field removed")).to_contain_text("spec.hostname")
