"""Copies docs/ into the directory from which the site is built: stage.py REPOSITORY DIRECTORY.

The pages link to files elsewhere in the repository, such as SECURITY.md or a Compose file. Each of those becomes a page under
repository/, so that the site is self-contained and the generator can check every link.
"""

import os
import re
import shutil
import sys
from pathlib import Path

ROOT = Path(sys.argv[1]).resolve()
SITE = Path(sys.argv[2]).resolve()
DOCS = ROOT / "docs"
CODE_OR_LINK = re.compile(r"^```.*?^```|\]\((?P<path>[^)#\s:]+)(?P<anchor>#[^)\s]*)?\)", re.MULTILINE | re.DOTALL)
USER_DIRECTORIES = {DOCS / name for name in ("tutorials", "use", "operate", "explanation", "reference")}
# The repository's README is the home page, so the index of docs/ needs another name.
RENAMED = {ROOT / "README.md": "README.md", DOCS / "README.md": "contents.md"}
IMAGES = {".png", ".svg"}
NOT_SEARCHED = "---\nsearch:\n  exclude: true\n---\n"


def destination(source):
    if source in RENAMED:
        return SITE / RENAMED[source]
    if source.is_relative_to(DOCS):
        path = SITE / source.relative_to(DOCS)
    else:
        path = SITE / "repository" / re.sub(r"(^|/)\.", r"\1", str(source.relative_to(ROOT)))  # hidden files are not published
    if source.suffix in IMAGES or source.suffix == ".md":
        return path
    return path.with_name(path.name.replace(".", "-") + ".md")


def markdown(source):
    name = source.relative_to(ROOT)
    if source.is_dir():
        return f"# {name}\n\n" + "".join(f"- `{entry.name}`\n" for entry in sorted(source.iterdir()))
    if source.suffix != ".md":
        return f"# {name}\n\n````{source.suffix[1:]}\n{source.read_text()}\n````\n"
    return CODE_OR_LINK.sub(lambda match: relink(source, match), source.read_text())


def relink(source, match):
    if not match["path"]:
        return match[0]
    target = (source.parent / match["path"]).resolve()
    if not target.exists():
        sys.exit(f"{source.relative_to(ROOT)}: broken link {match['path']}")
    stage(target)
    return f"]({os.path.relpath(destination(target), destination(source).parent)}{match['anchor'] or ''})"


def stage(source):
    path = destination(source)
    if path.exists():
        return
    path.parent.mkdir(parents=True, exist_ok=True)
    if source.suffix in IMAGES:
        shutil.copy(source, path)
        return
    path.touch()  # ends the recursion if pages link to each other
    is_for_users = source.parent in USER_DIRECTORIES or source.name in {"CHANGELOG.md", "SECURITY.md"}
    path.write_text(markdown(source) if is_for_users and source.suffix == ".md" else NOT_SEARCHED + markdown(source))


stage(ROOT / "README.md")
for page in sorted(DOCS.rglob("*.md")):
    stage(page)
