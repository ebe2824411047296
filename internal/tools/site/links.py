"""Fails the build if a link is broken, or if a page would load something from another host."""

import os
import re
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.exceptions import PluginError
from mkdocs.structure.pages import Page as SourcePage

UPWARD_LINK = re.compile(r"\]\((\.\./[^)#]*)")


def on_page_markdown(markdown: str, page: SourcePage, config: MkDocsConfig, **_: object) -> str:
    """Points the links that leave docs/ at the Git host."""
    docs = Path(config.docs_dir)

    def rewrite(link: re.Match[str]) -> str:
        target = Path(os.path.normpath(Path(page.file.abs_src_path).parent / link[1]))
        if target.is_relative_to(docs):
            return link[0]
        if not target.exists():
            raise PluginError(f"{page.file.src_path}: broken link {link[1]}")
        return f"]({config.extra['source_url']}{target.relative_to(docs.parent).as_posix()}"

    return UPWARD_LINK.sub(rewrite, markdown)


class Page(HTMLParser):
    """The anchors and the URLs of a built page."""

    def __init__(self, path: Path) -> None:
        super().__init__()
        self.anchors = {""}
        self.links: list[str] = []
        self.resources: list[str] = []  # what the browser loads without a click
        self.feed(path.read_text(encoding="utf-8"))

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        for name, value in attrs:
            if value is None:
                continue
            if name == "id":
                self.anchors.add(value)
            elif name == "href" and tag == "a":
                self.links.append(value)
            elif name in ("href", "src"):
                self.resources.append(value)


def on_post_build(config: MkDocsConfig) -> None:
    """MkDocs checks neither anchors, nor the URLs in templates."""
    site = Path(config.site_dir).resolve()
    # The error page has absolute paths, because a server shows it at any URL.
    pages = {path: Page(path) for path in site.rglob("*.html") if path.name != "404.html"}
    problems: list[str] = []
    for path, page in pages.items():
        name = path.relative_to(site)
        problems.extend(f"{name}: loads {url} from another host" for url in page.resources if urlsplit(url).netloc)
        problems.extend(f"{name}: broken link {url}" for url in page.links + page.resources if is_broken(url, path, pages))
    if problems:
        raise PluginError("\n".join(problems))


def is_broken(url: str, origin: Path, pages: dict[Path, Page]) -> bool:
    parts = urlsplit(url)
    if parts.scheme or parts.netloc:
        return False
    target = (origin.parent / unquote(parts.path)).resolve() if parts.path else origin
    if target in pages:
        return unquote(parts.fragment) not in pages[target].anchors
    return not target.exists()
