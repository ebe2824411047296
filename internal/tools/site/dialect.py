"""Translates the pages from the Markdown of Git hosts (CommonMark) into that of Python-Markdown."""

import re

# The words after a fence's language name the test that runs the block.
FENCE = re.compile(r"(```\w*).*")
ITEM = re.compile(r"(-|\d+\.) ")


def on_page_markdown(markdown: str, **_: object) -> str:
    """Python-Markdown needs four spaces for each level of a list, and a blank line between an item and other blocks."""
    lines = []
    margins: list[int] = []  # the columns at which the content of the open list items begins
    fenced = False
    one_paragraph = False  # no blank line since the last item began
    for line in markdown.splitlines():
        text = line.lstrip(" ")
        if not text:
            lines.append("")
            one_paragraph = False
            continue
        column = len(line) - len(text)
        while margins and column < margins[-1]:
            margins.pop()
        content = line[margins[-1]:] if margins else line
        indent = "    " * len(margins)
        fence = FENCE.fullmatch(text)
        item = ITEM.match(text)
        if fence:
            fenced = not fenced
            content = fence[1]
        elif item and not fenced:
            if not one_paragraph:
                lines.append("")
            one_paragraph = True
            margins.append(column + item.end())
        lines.append(indent + content)
    return "\n".join(lines)
