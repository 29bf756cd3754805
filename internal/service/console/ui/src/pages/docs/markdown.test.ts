import assert from "node:assert/strict";
import { test } from "node:test";
import { anchor, resolveFile, resolveLink, splitPage } from "./markdown.ts";

test("only links to embedded pages are resolved", () => {
  assert.equal(resolveLink("use/cli", "../operate/backup.md#restore"), "operate/backup#restore");
  assert.equal(resolveLink("use/cli", "#output"), "use/cli#output");
  assert.equal(resolveLink("README", "use/cli.md"), "use/cli");
  for (const href of ["../../README.md", "../decisions/0001.md", "console.png", "../reference/format/quorum.md", "javascript:alert(1)"])
    assert.equal(resolveLink("use/cli", href), undefined, href);
});

test("only embedded files are resolved", () => {
  assert.equal(resolveFile("use/console", "../reference/console-openapi.json"), "/docs/reference/console-openapi.json");
  assert.equal(resolveFile("use/console", "screenshots/topics.png"), "/docs/use/screenshots/topics.png");
  for (const href of ["../../deploy/monitoring/grafana-dashboard.json", "../reference/cli.md"])
    assert.equal(resolveFile("use/console", href), undefined, href);
});

test("comments and diagrams are removed, and code is kept", () => {
  const page = splitPage("# The `x` tool\n<!-- generated -->\n```mermaid\na --> b\n```\n```sh\n# comment\n```\n");
  assert.equal(page.title, "The x tool");
  assert.match(page.body, /^\n\*The console does not show the diagram.*\n```sh\n# comment\n```\n$/);
});

test("anchors are those of GitHub", () =>
  assert.equal(anchor("`log.dirs` and under_replicated: why?"), "logdirs-and-under_replicated-why"));
