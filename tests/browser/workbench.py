"""Ways to the parts of the workbench."""

from playwright.sync_api import Locator, Page


def section(page: Page, name: str) -> Locator:
    """Return the button that folds a section of the sidebar."""
    return page.locator(f"[data-fold={name}] > h2 button")


def selected(page: Page) -> Locator:
    """Return the card of the selected peer or key."""
    return page.get_by_role("region", name="Selected")


def option(page: Page, menu: str, name: str) -> Locator:
    """Open the menu "View" or "Time", and return one of its buttons."""
    page.get_by_role("button", name=f"{menu} options").click()
    return page.get_by_role("group", name=f"{menu} options").get_by_role("button", name=name)
