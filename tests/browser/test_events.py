"""The list of events keeps causes before their effects, and says why an operation has failed."""

import pytest
from playwright.sync_api import expect
from tests.browser.workbench import part, visit

pytestmark = pytest.mark.slow


@pytest.mark.release
def test_typed_operations_get_advice_on_quotes_and_the_cause_of_a_refusal(page, run_at):
    visit(page, run_at(60, "MAX_NNB: 3\nTICKS: 5000\nAT 30 CREATE coffee black\n"))
    field = page.get_by_label("Operation to send")
    for line, answer in [
        ("create city New York", '"New York"'),
        ("read tea", "no such key"),
        ("create coffee white", "already exists"),
    ]:
        field.fill(line)
        field.press("Enter")
        expect(part(page, "events")).to_contain_text(answer)
