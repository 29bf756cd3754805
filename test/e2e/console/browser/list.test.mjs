// Tests the record list: details, keyboard navigation, columns and search.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertAccessible, assertFits, close, inTheme, shot, themes, visit, withPage } from "./page.mjs";

after(close);

const table = (page) => page.getByRole("table", { name: "Records" });
const heads = (page) => table(page).getByRole("columnheader").allInnerTexts();
const panel = (page) => page.getByRole("complementary", { name: "Record" });
const rows = (page) => table(page).locator("[role=row][aria-rowindex]");

test("a record opens on click, follows the arrow keys, and closes on Escape or Back", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "topics/orders/messages?from=oldest&partitions=0", "orders");
    await rows(page)
      .nth(1)
      .getByText(/"id":0/)
      .click();
    await panel(page).getByRole("heading", { name: "Partition 0, offset 0" }).waitFor();
    assert.deepEqual(await heads(page), ["Partition", "Offset", "Key", "Value"]);
    await page.keyboard.press("ArrowDown");
    await panel(page).getByRole("heading", { name: "offset 1" }).waitFor();
    await page.keyboard.press("ArrowDown");
    await panel(page).getByRole("heading", { name: "offset 2" }).waitFor();
    await page.keyboard.press("ArrowUp");
    await panel(page).getByRole("heading", { name: "offset 1" }).waitFor();
    await shot(page, "list-open");
    await page.keyboard.press("Escape");
    await panel(page).waitFor({ state: "detached" });
    await rows(page)
      .nth(3)
      .getByText(/"id":10/)
      .click();
    await panel(page).getByRole("heading", { name: "offset 2" }).waitFor();
    await page.keyboard.press("ArrowDown");
    await page.goBack();
    await panel(page).waitFor({ state: "detached" });
    await page.getByRole("heading", { level: 1, name: "orders" }).waitFor();
    assert.ok(page.url().includes("from=oldest"));
  });
});

test("selected field columns are remembered", { timeout: 180_000 }, async (t) => {
  await withPage(t, { axe: true }, async (page) => {
    await visit(page, "topics/orders/messages?from=oldest&partitions=1", "orders");
    await page.getByRole("button", { name: "Columns" }).click();
    const choose = page.getByRole("dialog", { name: "Columns" });
    await choose.getByLabel("value.customer").check();
    await choose.getByLabel("Field path").fill("value.lines[0].sku");
    await choose.getByRole("button", { name: "Add" }).click();
    await page.keyboard.press("Escape");
    const first = rows(page).nth(1).getByRole("cell");
    await first.getByText("c-1", { exact: true }).waitFor();
    await first.getByText("a-1", { exact: true }).waitFor();
    assert.deepEqual((await heads(page)).slice(3), ["Key", "customer", "lines[0].sku", "Value", "Size"]);
    for (const theme of themes) {
      await inTheme(page, theme);
      await assertAccessible(page, theme);
      await shot(page, `list-columns-${theme}`);
    }
    await visit(page, "topics/orders/messages", "orders");
    await table(page).getByRole("columnheader", { name: "customer" }).waitFor();
  });
});

test("null keys, tombstones and search matches are highlighted", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "topics/orders/messages?filter=value%20==%20null", "orders");
    await table(page).getByText("null (tombstone)").first().waitFor();
    await visit(page, "topics/orders/messages?filter=key%20==%20null", "orders");
    await table(page).getByText("null", { exact: true }).first().waitFor();
    await visit(page, "topics/orders/messages?q=ORDER-17", "orders");
    await page.getByText(/^11 found/).waitFor();
    assert.deepEqual([...new Set(await table(page).locator("mark").allInnerTexts())], ["order-17"]);
    await shot(page, "list-hits");
  });
});

test("one deserializer selection applies to the list, search and details", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "topics/packed/messages?q=compact&message=0-0", "packed");
    await table(page).getByText('":true').waitFor();
    await panel(page).getByText("MessagePack").waitFor();
    await panel(page).getByRole("button", { name: "pretty" }).click();
    await panel(page).getByText('"compact": true').waitFor();
    await visit(page, "topics/packed/messages", "packed");
    await page.getByRole("button", { name: "Options" }).click();
    await page.getByLabel("Value deserializer").selectOption("Hex");
    await table(page).getByText("a7 63 6f 6d").waitFor();
    await visit(page, "topics/packed/messages", "packed");
    await table(page).getByText("a7 63 6f 6d").waitFor();
  });
});

test("a saved search is visible to other users", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "topics/orders/messages", "orders");
    await page.getByRole("searchbox", { name: "Search by text or filter expression" }).fill("value.amount > 190");
    await page.getByText(/^\d+ found/).waitFor();
    await page.getByRole("button", { name: "Saved", exact: true }).click();
    const saved = page.getByRole("dialog", { name: "Saved searches" });
    await saved.getByLabel("Search name").fill("large orders");
    await saved.getByRole("button", { name: "Save", exact: true }).click();
    await saved.getByRole("button", { name: "large orders", exact: true }).waitFor();
    await shot(page, "list-saved");
  });
  await withPage(t, {}, async (page) => {
    // a second user
    await visit(page, "topics/orders/messages", "orders");
    await page.getByRole("button", { name: "Saved", exact: true }).click();
    await page.getByRole("button", { name: "large orders", exact: true }).click();
    await page.getByText(/^\d+ found/).waitFor();
    assert.equal(await page.getByRole("searchbox", { name: "Search by text or filter expression" }).inputValue(), "value.amount > 190");
  });
});

test("a time range applies its end time", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "topics/orders/messages?from=time&time=1000&until=2000", "orders");
    await page.getByText("0 records in").first().waitFor();
    await page.getByRole("textbox", { name: "End time" }).fill("2100-01-01 00:00:00");
    await page.getByText("50 records in").first().waitFor();
    assert.ok(page.url().includes("until=41"));
  });
});

test("the phone layout shows values first", { timeout: 180_000 }, async (t) => {
  await withPage(t, { axe: true, context: { viewport: { width: 390, height: 780 } } }, async (page) => {
    await visit(page, "topics/orders/messages?from=oldest", "orders");
    const cell = rows(page).nth(1).getByRole("cell");
    assert.match(await cell.innerText(), /^\{"id":0.*\n.*0-0 · order-0$/s);
    const box = await cell.boundingBox();
    assert.ok(box.x >= 0 && box.x + box.width <= 390);
    await assertAccessible(page, "phone");
    await shot(page, "list-phone");
    await assertFits(page, "list");
  });
});
