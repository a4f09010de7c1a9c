"""Operate the playground's editors as a user does."""

from playwright.sync_api import Locator, Page


def editor(page: Page, name: str) -> Locator:
    return page.get_by_role("textbox", name=name, exact=True)


def retype(page: Page, name: str, content: str) -> None:
    """Replace the content of an editor. Playwright's ``fill`` would bypass CodeMirror's own selection."""
    editor(page, name).press("ControlOrMeta+a")
    page.keyboard.insert_text(content)
