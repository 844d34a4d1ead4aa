"""A hook of MkDocs that takes the pages from where they are in the repository.

MkDocs expects all pages in one folder. Ours link to each other across the repository, and to examples
and charts, so the site keeps the repository's paths, and the same links work in both.
"""

import os
import posixpath
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page
from mkdocs.utils import get_relative_url

ROOT = Path(__file__).resolve().parents[2]
MERMAID = "assets/mermaid.js"


def pages_in(nav: Any) -> Iterator[str]:
    """Lists the pages of an entry of the navigation."""
    if isinstance(nav, str):
        yield nav
        return
    for entry in nav.values() if isinstance(nav, dict) else nav:
        yield from pages_in(entry)


def attachments(page: str) -> Iterator[str]:
    """Lists the images and sources that a page links to."""
    for link in re.findall(r"\]\(([^)#:\s]+)[)#]", (ROOT / page).read_text(encoding="utf-8")):
        path = posixpath.normpath(posixpath.join(posixpath.dirname(page), link))
        if not path.endswith(".md") and (ROOT / path).is_file():
            yield path


def on_files(files: Files, config: MkDocsConfig) -> Files:
    pages = set(pages_in(config.nav))
    for path in sorted(pages.union(*map(attachments, pages))):
        files.append(File(path, str(ROOT), config.site_dir, config.use_directory_urls))
    files.append(File.generated(config, MERMAID, abs_src_path=os.environ["MERMAID_SCRIPT"]))
    return files


def on_page_markdown(markdown: str, **_: Any) -> str:
    # examples/pages.sh reads names of machines after a block's language, which would be no block here.
    markdown = re.sub(r"^```sh .*$", "```sh", markdown, flags=re.MULTILINE)
    # Code in a table needs a backslash before a bar on GitHub, and would show it here.
    markdown = re.sub(r"`[^`\n]*`", lambda code: code[0].replace("\\|", "|"), markdown)
    # A site cannot show a folder of the repository, so only the text of such a link stays.
    return re.sub(r"\[([^]]*)\]\([^):]*/\)", r"\1", markdown)


def on_page_content(html: str, page: Page, **_: Any) -> str:
    """Adds our copy of Mermaid to a page with a diagram. The theme would fetch one from the internet."""
    if 'class="mermaid"' not in html:
        return html
    return f'{html}<script src="{get_relative_url(MERMAID, page.url)}"></script>'
