// Tests the Table tab of a topic.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { after, test } from "node:test";
import { assertAccessible, assertFits, close, shot, visit, withPage } from "./page.mjs";

after(close);

const table = (verb) => execFileSync(process.env.BROLGA_BINARY, ["table", verb, "orders", "--bootstrap-server", process.env.BOOTSTRAP]);

test("the tab offers a table, and then shows its rows, errors, columns and queries", { timeout: 240_000 }, async (t) => {
  await withPage(t, { axe: true }, async (page) => {
    const see = (text) => page.getByText(text).first().waitFor({ timeout: 60_000 });
    await visit(page, "topics/orders/table", "orders");
    await see("brolga table create orders");
    await shot(page, "table-none");

    table("create");
    await see(/Rows\s*3\s*Error rows\s*1/);
    for (const text of [/Last caught up.*ago/, "partition 0, offset 2", "ATTACH"]) await see(text);
    assert.equal(await page.getByRole("heading", { level: 2 }).first().innerText(), "Query");
    await page.getByRole("row", { name: "kafka_offset long" }).waitFor();
    await page.getByRole("row").nth(1).getByText("double").waitFor(); // the user's columns come first
    await page.getByText("A view of the current state").click();
    for (const text of ["split into the columns n and n_string", "REPLACE VIEW", "has error rows"]) await see(text);
    await page.getByRole("button", { name: "Python" }).click();
    await see("load_catalog");
    await page.getByRole("button", { name: "Spark" }).click();
    await page.getByText("A view of the current state").click();
    for (const text of ["spark-sql", "TEMPORARY VIEW"]) await see(text);
    await assertAccessible(page, "table");
    await shot(page, "table");

    await visit(page, "topics/orders/flow", "orders");
    await see("brolga-tables");
    for (const view of ["graph", "list"]) {
      await visit(page, `data-flow?view=${view}`, "Data flow");
      await page.getByRole("main").getByText("orders", { exact: true }).first().waitFor();
      assert.equal(await page.getByText("brolga-tables").count(), 0, view);
    }

    await visit(page, "topics/orders/table", "orders");
    table("stop");
    await see(/Last caught up\s*unknown/);
    await assertFits(page, "table");
  });
});
