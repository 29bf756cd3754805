// Tests common operations on groups and topics.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertAccessible, assertCommand, assertFits, close, inTheme, shot, themes, visit, withPage } from "./page.mjs";
import { run } from "./tool.mjs";

after(close);

const groups = async () => (await run("consumer-groups", ["--list"])).split("\n").filter(Boolean).sort();

test("offsets can be set for a topic that the group has not consumed", { timeout: 180_000 }, async (t) => {
  await withPage(t, { axe: true }, async (page) => {
    await visit(page, "groups/Pizza", "Pizza");
    await page.getByRole("button", { name: "Reset offsets…" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByRole("combobox", { name: "Topic" }).fill("tail");
    await assertCommand(dialog, /reset-offsets Pizza --to-earliest --topic tail --yes/);
    for (const theme of themes) {
      await inTheme(page, theme);
      await assertAccessible(page, `set offsets, ${theme}`);
    }
    await dialog.getByRole("button", { name: "Reset", exact: true }).click();
    await dialog.waitFor({ state: "detached" });
    await page.getByRole("table", { name: "Offsets by partition" }).getByRole("link", { name: "tail" }).first().waitFor();
    assert.match(await run("consumer-groups", ["--describe", "--group", "Pizza"]), /^Pizza +tail +0 +0 /m);
  });
});

test("offsets can be set for a new group, and groups can be deleted in bulk", { timeout: 180_000 }, async (t) => {
  await withPage(t, { axe: true }, async (page) => {
    for (const name of ["bulk-1", "bulk-2"]) {
      await visit(page, "topics/orders/groups", "orders");
      await page.getByRole("button", { name: "Set group offsets…" }).click();
      const dialog = page.getByRole("dialog");
      await dialog.getByLabel("Group").fill(name);
      await dialog.getByRole("button", { name: "Set", exact: true }).click();
      await dialog.waitFor({ state: "detached" });
      await page.getByRole("link", { name }).waitFor();
    }
    await visit(page, "groups?q=bulk", "Consumer groups");
    await page.getByRole("checkbox", { name: "Select bulk-1" }).check();
    await page.getByRole("button", { name: "Select all 2" }).click();
    await page.getByText("2 groups selected").waitFor(); // the button fetches the names first
    await page.getByRole("button", { name: "Delete…" }).click();
    const dialog = page.getByRole("dialog");
    await assertCommand(dialog, /brolga group delete bulk-1 bulk-2/);
    for (const theme of themes) {
      await inTheme(page, theme);
      await assertAccessible(page, `delete groups, ${theme}`);
    }
    await run("consumer-groups", ["--delete", "--group", "bulk-2"]); // concurrent deletion
    await dialog.getByLabel("Type 2 to confirm").fill("2");
    await dialog.getByRole("button", { name: "Delete", exact: true }).click();
    const results = page.getByRole("table", { name: "Result for each group" });
    await results.getByRole("row", { name: /bulk-1.*deleted/ }).waitFor();
    await results.getByRole("row", { name: /bulk-2.*(no such group|does not exist|not found)/i }).waitFor();
    await shot(page, "groups-deleted");
    assert.deepEqual(await groups(), ["Pizza"]);
  });
});

test("topics can be deleted in bulk", { timeout: 180_000 }, async (t) => {
  await run("topics", ["--create", "--topic", "old.1"]);
  await run("topics", ["--create", "--topic", "old.2"]);
  await withPage(t, {}, async (page) => {
    await visit(page, "topics?q=old", "Topics");
    await page.getByRole("checkbox", { name: "Select old.1" }).check();
    await page.getByRole("checkbox", { name: "Select old.2" }).check();
    await page.getByRole("button", { name: "Delete", exact: true }).click();
    const dialog = page.getByRole("dialog");
    await assertCommand(dialog, /brolga topic delete old\.1 old\.2/);
    await dialog.getByLabel("Type 2 to confirm").fill("2");
    await dialog.getByRole("button", { name: "Delete", exact: true }).click();
    await dialog.waitFor({ state: "detached" });
    await page.getByText("No matching topics.").waitFor();
    assert.doesNotMatch(await run("topics", ["--list"]), /old/);
  });
});

test("a statistics scan continues while other pages are open", { timeout: 180_000 }, async (t) => {
  await withPage(t, { axe: true }, async (page) => {
    await visit(page, "topics/orders/statistics", "orders");
    await page.getByRole("button", { name: "Analyze", exact: true }).click();
    await page.getByRole("link", { name: "Config", exact: true }).click();
    await page.getByRole("link", { name: "Statistics", exact: true }).click();
    await page.getByText(/^200 records in/).waitFor();
    for (const [name, value] of [
      ["Null keys", "4 (2.0%)"],
      ["Tombstones", "4 (2.0%)"],
      ["Distinct keys", "196"],
    ]) {
      assert.equal(await page.locator("dt", { hasText: name }).locator("xpath=following-sibling::dd[1]").innerText(), value);
    }
    for (const theme of themes) {
      await inTheme(page, theme);
      await assertAccessible(page, `statistics, ${theme}`);
      await shot(page, `statistics-${theme}`);
    }
    await inTheme(page, "light");
    await assertFits(page, "statistics");
  });
});

test("the broker metrics page lists requests and metrics", { timeout: 180_000 }, async (t) => {
  await withPage(t, { axe: true }, async (page) => {
    await visit(page, "brokers/1/metrics", "Broker 1");
    await page
      .getByRole("table", { name: "Requests" })
      .getByRole("row", { name: /^Produce / })
      .waitFor();
    await page.getByLabel("Search metrics").fill("replicamanager leadercount");
    await page.getByRole("table", { name: "All metrics" }).getByText("kafka_server_replicamanager_leadercount").waitFor();
    for (const theme of themes) {
      await inTheme(page, theme);
      await assertAccessible(page, `metrics, ${theme}`);
      await shot(page, `metrics-${theme}`);
    }
    await inTheme(page, "light");
    await assertFits(page, "metrics");
  });
});
