// Tests scrolling and searching a list of 10,000 transactional IDs.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertSmooth } from "./frames.mjs";
import { close, visit, withPage } from "./page.mjs";

after(close);

test("10,000 transactional IDs", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "transactions?all=1", "Transactions");
    await page.getByRole("link", { name: "many-0000", exact: true }).waitFor();
    await assertSmooth(page, "Transactions", "many-12");
    await page.evaluate(() => {
      const a = document.querySelector('[aria-label="Transactions, scrollable"]');
      a.scrollTop = a.scrollHeight;
    });
    await page.getByRole("link", { name: "many-9999", exact: true }).waitFor();
    await page.getByRole("searchbox").fill("many-1234");
    await page.getByRole("link", { name: "many-1234", exact: true }).waitFor();
    const restored = process.env.BROLGA_TEST_PROFILE === "restored"; // such a cluster has a transactional ID of its own
    assert.match(await page.locator("main").innerText(), restored ? /1 of 10,001/ : /1 of 10,000/);
  });
});
