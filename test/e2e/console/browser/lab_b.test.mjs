// Runs part B of the lab using only the console.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertCommand, close, produceForm, visit, withPage } from "./page.mjs";
import { run } from "./tool.mjs";

after(close);

/** Produces copies of a record through the form, and waits until the list marks them. */
async function produce(page, { key, value, copies }) {
  const form = produceForm(page);
  await form.getByRole("textbox", { name: "Key", exact: true }).fill(key ?? "");
  await form.getByRole("textbox", { name: "Value", exact: true }).fill(value);
  await form.getByLabel("Copies").fill(String(copies));
  await assertCommand(form, "brolga produce");
  await form.getByRole("button", { name: `Send ${copies} records` }).click();
  await page
    .locator("[data-marked]", { hasText: value })
    .nth(copies - 1)
    .waitFor();
}

/** Returns the rows of the table next to the form as {partition, offset, key, value}. */
async function messages(page) {
  return page
    .locator('[role=table][aria-label=Records] [role=row][aria-rowindex]:not([aria-rowindex="1"])')
    .evaluateAll((rows) =>
      rows
        .map((r) => [...r.querySelectorAll("[role=cell]")].map((c) => c.textContent))
        .map(([partition, offset, key, value]) => ({ partition: partition.replace("new", ""), offset, key, value })),
    );
}

test("part B: create a topic and produce records with and without a key", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "topics", "Topics");
    // 0. Create mytopic with 5 partitions.
    await page.getByRole("button", { name: "Create topic" }).first().click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Name", { exact: true }).fill("mytopic");
    await dialog.getByLabel("Partitions", { exact: true }).fill("5");
    await assertCommand(dialog, /brolga topic create mytopic --partitions 5/);
    await dialog.getByRole("button", { name: "Create", exact: true }).click();
    await page.getByRole("heading", { level: 1, name: "mytopic" }).waitFor();

    // 1. Find it, and check its ISR, replication factor and configs.
    await page.getByRole("link", { name: "Topics", exact: true }).first().click();
    await page.getByRole("searchbox", { name: "Search topics by name" }).fill("myto");
    await page.getByRole("link", { name: "mytopic", exact: true }).click();
    await page.getByText("5 partitions · replication factor 1").waitFor();
    await page.getByRole("link", { name: "Partitions", exact: true }).click();
    await page.getByRole("table", { name: "Partitions" }).getByText("in sync").first().waitFor();
    await page.getByRole("link", { name: "Config", exact: true }).click();
    await page.getByText("retention.ms", { exact: true }).waitFor();
    await page.getByRole("button", { name: "Produce", exact: true }).click(); // which also returns to the records

    // 2, 3. Ten records without a key are spread across the five partitions.
    await produce(page, { value: "hello", copies: 10 });
    const keyless = await messages(page);
    assert.equal(keyless.length, 10);
    assert.deepEqual([...new Set(keyless.map((m) => m.partition))].sort(), ["0", "1", "2", "3", "4"]);
    assert.ok(keyless.every((m) => m.key === "null" && m.value === "hello"));

    // 4, 5. Ten records with a key go to the partition that the Java client selects (murmur2 % 5).
    await produce(page, { key: "my key", value: "keyed", copies: 10 });
    const all = await messages(page);
    const keyed = all.filter((m) => m.key === "my key");
    assert.equal(keyed.length, 10);
    assert.deepEqual([...new Set(keyed.map((m) => m.partition))], [process.env.KEY_PARTITION]);
  });
});

test("the produce form keeps its contents, and a record can be opened", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "topics/mytopic/messages?produce=1", "mytopic");
    await produce(page, { key: "k", value: '{"id":9007199254740993,"name":"<b>x</b>"}', copies: 2 });
    await page.getByRole("button", { name: "Close the form" }).click();
    await page.getByRole("button", { name: "Produce", exact: true }).click();
    assert.match(await produceForm(page).getByRole("textbox", { name: "Value", exact: true }).inputValue(), /9007199254740993/);
    await page.getByRole("table", { name: "Records" }).getByText("9007199254740993").first().waitFor();
    await page
      .getByRole("button", { name: /^Open partition/ })
      .first()
      .click();
    const panel = page.getByRole("complementary", { name: "Record" });
    await panel.getByText("9007199254740993", { exact: true }).waitFor();
    await panel.getByText('"<b>x</b>"').waitFor(); // rendered as text, not markup
    assert.equal(await panel.locator("b").count(), 0);
  });
});

test("search and filter run on the server", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "topics/mytopic/messages?q=KEYED", "mytopic");
    await page.getByText(/^10 found/).waitFor();
    await visit(page, `topics/mytopic/messages?filter=${encodeURIComponent('key == "my key" && offset >= 0')}`, "mytopic");
    await page.getByText(/^10 found/).waitFor();
    const box = page.getByRole("searchbox", { name: "Search by text or filter expression" });
    assert.match(await box.inputValue(), /^key == /);
    await box.fill("key ==");
    await page.getByRole("alert").waitFor();
    await page.getByRole("button", { name: "Search as text" }).click();
    await page.getByText(/^0 found/).waitFor();
    await box.fill('key == "my key" && partition >= 0');
    await page.getByText(/^10 found/).waitFor();
    await box.fill('headers.trace-id = "abc"');
    await page.getByRole("alert").getByText("Use == instead of =").waitFor();
    await box.fill('headers.trace-id == "abc"');
    await page.getByText(/^0 found/).waitFor();
    assert.equal(new URL(page.url()).searchParams.get("filter"), 'headers.trace-id == "abc"');
    await box.fill("keyed");
    await page.getByText("Case-insensitive search in key, value and headers").waitFor();
    await page.getByText(/^10 found/).waitFor();
  });
});

test("deleted records leave the list without a refresh", { timeout: 180_000 }, async (t) => {
  await run("topics", ["--create", "--topic", "cleared", "--partitions", "1"]);
  await run("console-producer", ["--topic", "cleared"], ["older", "newer"]);
  await withPage(t, {}, async (page) => {
    const dialog = page.getByRole("dialog");
    const record = (value) => page.getByRole("table", { name: "Records", exact: true }).getByText(value, { exact: true });
    const choose = async (name) => {
      await page.getByRole("button", { name: "More" }).click();
      await page.getByRole("menuitem", { name }).click();
    };
    await visit(page, "topics/cleared/messages", "cleared");
    await record("older").waitFor();

    await choose("Delete records…");
    await dialog.getByLabel("First offset to keep").fill("1");
    await dialog.getByRole("button", { name: "Delete", exact: true }).click();
    await dialog.waitFor({ state: "detached" });
    await record("older").waitFor({ state: "detached" });
    await record("newer").waitFor();
    assert.equal(await record("older").count(), 0);

    await choose("Purge…");
    await dialog.getByLabel("Type cleared to confirm").fill("cleared");
    await dialog.getByRole("button", { name: "Purge", exact: true }).click();
    await dialog.waitFor({ state: "detached" });
    await page.getByText("No records yet.").waitFor();
  });
});

test("deleting a topic requires its name", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "topics", "Topics");
    await page.getByRole("button", { name: "Create topic" }).first().click();
    await page.getByRole("dialog").getByLabel("Name", { exact: true }).fill("gone");
    await page.getByRole("dialog").getByRole("button", { name: "Create", exact: true }).click();
    await page.getByRole("heading", { level: 1, name: "gone" }).waitFor();
    await page.getByRole("button", { name: "More" }).click();
    await page.getByRole("menuitem", { name: "Delete topic…" }).click();
    const button = page.getByRole("dialog").getByRole("button", { name: "Delete", exact: true });
    assert.equal(await button.isDisabled(), true);
    await page.getByLabel("Type gone to confirm").fill("gone");
    await button.click();
    await page.getByRole("heading", { level: 1, name: "Topics" }).waitFor();
    await page.getByRole("link", { name: "gone", exact: true }).waitFor({ state: "detached" });
  });
});
