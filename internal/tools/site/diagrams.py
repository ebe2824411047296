"""Draws the manual's Mermaid flowcharts with Graphviz. The theme would load Mermaid from another host.

Only the syntax that the manual uses is understood. Anything else fails the build.
"""

import re
import shutil
import subprocess

from mkdocs.exceptions import PluginError

DIAGRAM = re.compile(r"^```mermaid\n(.*?)^```$", re.MULTILINE | re.DOTALL)
HEADER = re.compile(r"flowchart (LR|TD)")
ARROW = re.compile(r' -->(?:\|"([^"]*)"\|)? ')
NODE = re.compile(r'(?P<name>\w+)(?:\(?\["(?P<label>[^"]*)"\]\)?)?')

Arrow = tuple[str, str, str]  # tail, head and label

STYLE = """
compound=true bgcolor=transparent fontname=Helvetica ranksep=0.35 style=rounded
node [shape=box style=rounded fontname=Helvetica]
edge [fontname=Helvetica fontsize=12]
"""


def on_page_markdown(markdown: str, **_: object) -> str:
    return DIAGRAM.sub(lambda match: draw(match[1]), markdown)


def draw(flowchart: str) -> str:
    if not shutil.which("dot"):
        raise PluginError("the diagrams need the program dot: install graphviz")
    dot = subprocess.run(["dot", "-Tsvg"], input=translate(flowchart), stdout=subprocess.PIPE, encoding="utf-8", check=True)
    svg = dot.stdout[dot.stdout.index("<svg"):]
    return '<div class="diagram">' + svg.replace("\n", " ") + "</div>"


def parse(pattern: re.Pattern[str], text: str) -> re.Match[str]:
    match = pattern.fullmatch(text)
    if not match:
        raise PluginError(f"internal/tools/site/diagrams.py does not understand {text!r}")
    return match


def translate(flowchart: str) -> str:
    """Returns a flowchart in the language DOT."""
    header, *lines = [line.strip() for line in flowchart.splitlines()]
    direction = parse(HEADER, header)[1].replace("TD", "TB")
    statements = []
    edges: list[Arrow] = []
    members: dict[str, list[str]] = {}  # of each subgraph
    current: list[str] = []  # the members of the open subgraph
    for line in lines:
        if line.startswith("subgraph "):
            subgraph = parse(NODE, line.removeprefix("subgraph "))
            current = members[subgraph["name"]] = []
            statements.append(f'subgraph cluster_{subgraph["name"]} {{ label="{subgraph["label"] or subgraph["name"]}"')
        elif line == "end":
            current = []
            statements.append("}")
        else:
            nodes, arrows = parse_chain(line)
            current.extend(node["name"] for node in nodes)
            statements.extend(box(node) for node in nodes if node["label"])
            edges.extend(arrows)
    statements.extend(edge(*arrow, members) for arrow in edges)
    return f"digraph {{ rankdir={direction}" + STYLE + "\n".join(statements) + "}"


def parse_chain(line: str) -> tuple[list[re.Match[str]], list[Arrow]]:
    """Returns the nodes and the arrows of a line such as: a & b -->|"label"| c --> d."""
    parts = ARROW.split(line)
    steps = [[parse(NODE, node) for node in part.split(" & ")] for part in parts[::2]]
    arrows: list[Arrow] = []
    for tails, heads, label in zip(steps, steps[1:], parts[1::2]):
        arrows.extend((tail["name"], head["name"], label or "") for tail in tails for head in heads)
    return [node for step in steps for node in step], arrows


def box(node: re.Match[str]) -> str:
    """A label such as "name: purpose" gets two lines, which keeps the diagram narrow enough to read."""
    label = node["label"].replace(": ", r":\n")
    return f'"{node["name"]}" [label="{label}"]'


def edge(tail: str, head: str, label: str, members: dict[str, list[str]]) -> str:
    """Graphviz connects only nodes, so an edge of a subgraph leads to a member, and is clipped at the border."""
    attributes = f'label="{label}"'
    if tail in members:
        attributes += f" ltail=cluster_{tail}"
        tail = members[tail][-1]
    if head in members:
        attributes += f" lhead=cluster_{head}"
        head = members[head][0]
    return f'"{tail}" -> "{head}" [{attributes}]'
