"""Regenerate docs/images/console-*.png and trace.png from the demo: ``python -m tests.console.screenshots``."""

import tempfile
from pathlib import Path

from playwright.sync_api import Browser, Page, sync_playwright

from scripts.support import ROOT
from tests.support.console.databases import OBJECT, OLD_OBJECT
from tests.support.console.editors import retype
from tests.support.console.traces import failed_trace
from tests.support.console.ui_process import CHROMIUM, DEMO, UiProcess, ui_process, viewer_process


def show_crds(page: Page, ui: UiProcess) -> None:
    page.goto(ui.link)
    page.get_by_role("treeitem", name="users").click()
    page.get_by_role("meter").first.wait_for()


def show_playground(page: Page, _ui: UiProcess) -> None:
    page.get_by_role("link", name="Try in playground").click()
    page.get_by_label("Reject unknown fields").uncheck()
    page.get_by_label("Test an update").check()
    retype(page, "Old object", OLD_OBJECT)
    retype(page, "Object", OBJECT)
    page.get_by_text("not in the schema").click()


def show_objects(page: Page, ui: UiProcess) -> None:
    page.get_by_role("link", name="Objects", exact=True).click()
    page.get_by_role("link", name="orders").click()
    ui.run_demo_operator()
    page.get_by_role("button", name="autoscaler").wait_for()
    page.get_by_role("tab", name="Changes 3").wait_for()


def save_trace(browser: Browser) -> None:
    with tempfile.TemporaryDirectory() as directory, viewer_process(failed_trace(Path(directory))) as viewer:
        page = browser.new_page(viewport={"width": 1280, "height": 720}, device_scale_factor=1.25)
        page.goto(viewer.link)
        page.get_by_text("engine: postgres").first.wait_for()
        page.mouse.move(0, 0)
        page.screenshot(path=ROOT / "docs/images/trace.png")


def main() -> None:
    with ui_process(DEMO) as ui, sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=CHROMIUM)
        page = browser.new_page(viewport={"width": 1400, "height": 820}, device_scale_factor=1.5)
        for name, show in {"crds": show_crds, "playground": show_playground, "objects": show_objects}.items():
            show(page, ui)
            page.mouse.move(0, 0)
            page.screenshot(path=ROOT / f"docs/images/console-{name}.png")
        save_trace(browser)


if __name__ == "__main__":
    main()
