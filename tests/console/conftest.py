"""A console with the demo, and browser pages that fail their test on any script error or policy violation."""

import json
from collections.abc import Iterator

import pytest

from scripts.support import ROOT
from scripts.support.waiting import TIMEOUT
from tests.support.console.ui_process import CHROMIUM, DEMO, UiProcess, ui_process
from tests.support.requirements import Requirement

UNUSED_FEATURES = "PreloadTopChromeWebUI,WebUIOmniboxPopup,WebUIOmniboxAimPopup,SpareRendererForSitePerProcess"
"""With these, Chromium starts extra processes for each new window, which takes a quarter of the tests' CPU time."""
CRASHING_FEATURE = "RenderDocument"
"""With it, a reload replaces the frame, and Chromium 156 can crash as it detaches DevTools from the old one."""


@pytest.fixture(scope="module")
def ui() -> Iterator[UiProcess]:
    with ui_process(DEMO) as ui:
        yield ui


@pytest.fixture(scope="module")  # Playwright's event loop must be gone before asynchronous tests run.
def browser():
    if CHROMIUM is None:
        Requirement.CHROMIUM.skip()
    from playwright.sync_api import expect, sync_playwright

    expect.set_options(timeout=TIMEOUT * 1000)
    flags = [f"--disable-features={UNUSED_FEATURES},{CRASHING_FEATURE}"]
    with sync_playwright() as playwright, playwright.chromium.launch(executable_path=CHROMIUM, args=flags) as browser:
        yield browser


@pytest.fixture
def page(browser):
    problems = []

    def check_message(message) -> None:  # The browser logs CSP violations as errors.
        if message.type == "error" and not message.text.startswith("Failed to load resource"):
            problems.append(message.text)

    with browser.new_context(viewport={"width": 1400, "height": 900}) as context:
        page = context.new_page()
        page.on("console", check_message)
        page.on("pageerror", lambda error: problems.append(error.stack))
        page.on("request", lambda request: request.url.startswith("http://127.0.0.1:") or problems.append(request.url))
        yield page
    assert problems == []


@pytest.fixture
def visit(page, ui):
    """Return a function that opens a route, such as ``crds?tab=lint``, as the administrator."""
    page.add_init_script(f"localStorage.setItem('crdkit.session', {json.dumps(ui.sign_in())})")
    return lambda route: page.goto(f"{ui.url}#/{route}")


@pytest.fixture
def axe_source() -> str:
    path = ROOT / "console/node_modules/axe-core/axe.min.js"
    if not path.exists():
        Requirement.AXE.skip()
    return path.read_text()
