"""Builds the site's navigation from docs/README.md, so that the manual has only one list of its pages."""

import re
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.pages import Page

SECTION = re.compile(r"## (.+)")
ENTRY = re.compile(r"- \[([^\]]+)\]\(([\w./-]+\.md)\)")


def on_config(config: MkDocsConfig) -> None:
    config.nav = [{"Home": "README.md"}]
    entries: list[dict[str, str]] = []
    for line in Path(config.docs_dir, "README.md").read_text(encoding="utf-8").splitlines():
        section = SECTION.match(line)
        entry = ENTRY.match(line)
        if section:
            entries = []
            config.nav.append({section[1]: entries})
        elif entry:
            # Pages outside docs/, such as the changelog, are on the Git host.
            entries.append({entry[1]: entry[2].replace("../", config.extra["source_url"])})


def on_page_markdown(markdown: str, page: Page, **_: object) -> str:
    """Leaves the list out of the home page, because the sidebar shows it."""
    if page.is_homepage:
        return markdown.partition("\n## ")[0]
    return markdown
