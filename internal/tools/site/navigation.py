"""Builds the site's navigation from docs/README.md, so that the manual has only one list of its pages."""

import re
from pathlib import Path

SECTION = re.compile(r"## (.+)")
ENTRY = re.compile(r"- \[([^\]]+)\]\(([\w/-]+\.md)\)")


def on_config(config):
    config.nav = [{"Home": "README.md"}]
    entries = []
    for line in Path(config.docs_dir, "README.md").read_text(encoding="utf-8").splitlines():
        section = SECTION.match(line)
        entry = ENTRY.match(line)
        if section:
            entries = []
            config.nav.append({section[1]: entries})
        elif entry:
            entries.append({entry[1]: entry[2]})


def on_files(files, config):
    """Leaves out the pages that only forward the paths which old releases print. They would clutter the search."""
    for file in files.documentation_pages():
        if Path(file.abs_src_path).read_text(encoding="utf-8").startswith("Moved to "):
            files.remove(file)
