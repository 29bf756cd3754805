// Tests the page of a share group that keeps keys in order.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { close, visit, withPage } from "./page.mjs";

after(close);

test("the number of blocked records links to the record that blocks them", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "groups/workers", "workers");
    await page.getByText(/Key order \(share.delivery.order=key\) blocks 60,?000 records/).waitFor();
    await page.getByText("Retry duration").waitFor();
    await page
      .getByRole("table", { name: "Queue by partition" })
      .getByRole("link", { name: /^60,?000$/ })
      .click();
    await page.getByText("the blocker").first().waitFor();
    assert.match(page.url(), /message=0-0/);
  });
});

test("the finding about a large backlog links to the same record", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "overview", "Overview");
    await page.getByRole("link", { name: "View offset 0 of jobs-0" }).click();
    await page.getByText("the blocker").first().waitFor();
    assert.match(page.url(), /message=0-0/);
  });
});
