// Tests transaction outcomes in the record list, against an external cluster.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { close, shot, visit, withPage } from "./page.mjs";

after(close);

test("aborted and open records are distinguished from committed ones", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "topics/transactions/messages", "transactions");
    const rows = page.getByRole("table", { name: "Records" }).getByRole("row");
    await rows.filter({ hasText: "record aborted" }).getByText("aborted", { exact: true }).waitFor();
    await rows.filter({ hasText: "record open" }).getByText("open", { exact: true }).waitFor();
    assert.equal(await rows.filter({ hasText: "record committed" }).getByText("committed", { exact: true }).count(), 0);
    await shot(page, "transactions");
  });
});
