// Tests the pages of streams groups: the topology diagram, the table of tasks, the diagnosis and offset resets.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertAccessible, assertCommand, assertFits, close, inTheme, shot, themes, visit, withPage } from "./page.mjs";

after(close);

const diagram = (page) => page.getByRole("region", { name: "Topology diagram" });
const options = { axe: true, context: { viewport: { width: 1280, height: 1100 } } };

test("the topology shows each task's owner, standby and lag", { timeout: 180_000 }, async (t) => {
  await withPage(t, options, async (page) => {
    await visit(page, "groups", "Consumer groups");
    // Name, state, type, members, topics, lag.
    const row = page.getByRole("row").filter({ hasText: /counter\s*Stable\s*streams\s*2\s*2\s*11/ });
    await row.getByRole("link", { name: "counter" }).click();
    const member = "(east|west) #1";
    await diagram(page)
      .getByRole("img", {
        name: new RegExp(
          `^Subtopology 0: 2 tasks, lag 11. Reads clicks. Writes to counter-keys-repartition. Task 0_0: owner ${member}, lag 7`,
        ),
      })
      .waitFor();
    const replicated = "(owner east #1, standby west #1|owner west #1, standby east #1)";
    await diagram(page)
      .getByRole("img", { name: new RegExp(`Logs state to counter-counts-changelog. Task 1_0: ${replicated}. Task 1_1: ${replicated}`) })
      .waitFor();
    await diagram(page).getByRole("link", { name: "counter-keys-repartition, repartition topic, 2 partitions" }).waitFor();
    const tasks = page.getByRole("table", { name: "Tasks" });
    await tasks
      .getByRole("row")
      .filter({ hasText: new RegExp(`0_1\\s*${member}.*4$`) })
      .waitFor();
    for (const theme of themes) {
      await inTheme(page, theme);
      await assertAccessible(page, `streams group, ${theme}`);
      await shot(page, `streams-group-${theme}`);
    }
    await diagram(page).getByRole("link", { name: "clicks, source topic, 2 partitions" }).click();
    await page.getByRole("heading", { level: 1, name: "clicks" }).waitFor();
    await page.goBack();
    await tasks.waitFor();
    await assertFits(page, "streams-group");
  });
});

test("a group that waits for a source topic names it", { timeout: 180_000 }, async (t) => {
  await withPage(t, options, async (page) => {
    await visit(page, "groups/waiting", "waiting");
    await page.getByText("No tasks are assigned, because 1 source topic is missing: absent.").waitFor();
    await diagram(page).getByRole("link", { name: "absent, source topic, missing" }).waitFor();
    await shot(page, "streams-group-not-ready");
  });
});

test("a large topology fits the page and can be filtered", { timeout: 180_000 }, async (t) => {
  await withPage(t, options, async (page) => {
    await visit(page, "groups/large", "large");
    await page.getByText("40 subtopologies · 51 tasks · 1 instance").waitFor();
    await diagram(page).getByText("5 more tasks").waitFor();
    await diagram(page)
      .getByRole("img", { name: /Task 39_0: owner large-3f2a9c1e #1/ })
      .waitFor();
    assert.equal(
      await diagram(page)
        .getByRole("img", { name: /^Subtopology / })
        .count(),
      40,
    );
    assert.equal(await diagram(page).evaluate((e) => e.scrollWidth > e.clientWidth), false);
    await shot(page, "streams-group-large");
    await page.getByRole("searchbox", { name: "Filter the topology" }).fill("0000000027-changelog");
    await diagram(page).getByText("Subtopology 0").waitFor({ state: "detached" });
    assert.match(
      await diagram(page)
        .getByRole("img", { name: /^Subtopology / })
        .getAttribute("aria-label"),
      /^Subtopology 27:/,
    );
  });
});

test("a reset moves the offsets of the input topics only", { timeout: 180_000 }, async (t) => {
  await withPage(t, options, async (page) => {
    await visit(page, "groups/stopped", "stopped");
    await diagram(page)
      .getByRole("img", { name: /Task 0_0: unassigned, lag 7/ })
      .waitFor();
    await page.getByRole("button", { name: "Reset offsets…" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByText("9 records will be consumed again and 0 will be skipped.").waitFor();
    assert.equal(await dialog.getByRole("row").filter({ hasText: "repartition" }).count(), 0);
    await assertCommand(dialog, /brolga group reset-offsets .*--to-earliest/);
    await dialog.getByRole("button", { name: "Reset", exact: true }).click();
    await diagram(page)
      .getByRole("img", { name: /^Subtopology 0: 2 tasks, lag 20/ })
      .waitFor();
  });
});
