"""MkDocs hooks that make the manual, which is written for GitHub and the terminal, work as a site without changing its pages."""

import logging
import os
import re
from collections import Counter
from pathlib import Path
from typing import Any

TREE = Path(__file__).resolve().parents[2]
DOCS = TREE / "docs"
REPOSITORY = "https://github.com/winnowdb/winnow"
FENCED_BLOCK = re.compile(r"^```(\w*) ?([^\n]*)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
CODE_SPAN = r"(?P<ticks>`+).+?(?P=ticks)"
CODE_SPAN_OR_LINK = re.compile(CODE_SPAN + r"|\]\((?P<path>[^)#:\s]+)(?P<anchor>#[^)\s]*)?\)")

log = logging.getLogger("mkdocs.hooks")  # A warning fails a strict build.
anchors_of_page: Counter[str] = Counter()


def on_config(config: Any) -> None:
    config.nav = navigation((DOCS / "README.md").read_text())
    config.mdx_configs["toc"]["slugify"] = github_anchor


def on_page_markdown(markdown: str, page: Any, **_: Any) -> str:
    anchors_of_page.clear()
    source = Path(page.file.abs_src_path)
    if page.is_homepage:
        page.meta["search"] = {"exclude": True}  # The table of contents would match almost every search.
    parts, end = [], 0
    for block in FENCED_BLOCK.finditer(markdown):
        parts += [convert_prose(markdown[end:block.start()], source), convert_block(*block.groups())]
        end = block.end()
    return "".join([*parts, convert_prose(markdown[end:], source)])


def navigation(contents: str) -> list[dict[str, Any]]:
    """Returns a section for each `## Heading` of the table of contents that has items of the form `- [Title](page.md)`."""
    sections: list[dict[str, Any]] = [{"Contents": "README.md"}]
    for section in re.split(r"^## ", contents, flags=re.MULTILINE)[1:]:
        if pages := re.findall(r"^- \[(.+?)\]\(([\w-]+\.md)\)", section, re.MULTILINE):
            sections.append({section.partition("\n")[0]: [{title.replace("`", ""): page} for title, page in pages]})
    return sections


def github_anchor(heading: str, _separator: str) -> str:
    """Returns the anchor that GitHub gives a heading. Unlike MkDocs, GitHub keeps runs of hyphens and numbers duplicates with a hyphen."""
    anchor = re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")
    earlier = anchors_of_page[anchor]
    anchors_of_page[anchor] += 1
    return f"{anchor}-{earlier}" if earlier else anchor


def convert_block(language: str, name: str, text: str) -> str:
    """Turns the name after a block's language into its caption. The name is a file, or for SQL the user who runs the statements."""
    caption = f"Run as user {name}" if language == "sql" and re.fullmatch(r"\w+", name) else name
    return f"```{language}" + (f' title="{caption}"' if name else "") + f"\n{text}```"


def convert_prose(text: str, source: Path) -> str:
    """Redirects links that leave the site, and unescapes the pipes that GitHub needs escaped in the code spans of a table."""
    lines = text.split("\n")
    for i, line in enumerate(lines):
        if line.startswith("|"):
            lines[i] = re.sub(CODE_SPAN, lambda span: span[0].replace(r"\|", "|"), line)
    return CODE_SPAN_OR_LINK.sub(lambda found: convert_link(found, source) if found["path"] else found[0], "\n".join(lines))


def convert_link(link: re.Match[str], source: Path) -> str:
    """Points a link to the repository if its target is a folder or is outside docs/."""
    target = Path(os.path.normpath(source.parent / link["path"]))
    if target.is_relative_to(DOCS) and not target.is_dir():
        return link[0]
    if not target.exists() or not target.is_relative_to(TREE):
        log.warning("%s links to %s, which is not in the repository", source.name, link["path"])
        return link[0]
    return f"]({REPOSITORY}/{'tree' if target.is_dir() else 'blob'}/main/{target.relative_to(TREE)}{link['anchor'] or ''})"
