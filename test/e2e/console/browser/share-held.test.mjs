// Tests the page of a share group whose records were deleted, and which waits for an open transaction.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { clippedCells, close, visit, withPage } from "./page.mjs";

after(close);

test("the page says what became of the records that were not delivered", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "groups/workers", "workers");
    await page.getByRole("table", { name: "Queue by partition" }).getByText("up to 3").waitFor();
    await page.getByText("A deletion removed up to 3 records").waitFor();
    await page.getByText("Group workers is blocked on jobs-0 by transaction shop").waitFor();
    assert.deepEqual(await clippedCells(page), []);
  });
});
