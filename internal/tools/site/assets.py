"""Adds the files that the theme's template refers to, and that exist elsewhere or only after the build."""

import shutil
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig

ICON = Path(__file__).parents[3] / "api/console/static/icon.svg"


def on_post_build(config: MkDocsConfig) -> None:
    site = Path(config.site_dir)
    shutil.copy(ICON, site / "assets/icon.svg")
    # A page that is opened from a disk may load scripts, but cannot fetch JSON. Material 9 loads this script
    # itself, and reads __index. For Material 8, disk-search.js does that.
    index = (site / "search/search_index.json").read_text(encoding="utf-8")
    (site / "search/search_index.js").write_text(f"var __index = {index};\n", encoding="utf-8")
