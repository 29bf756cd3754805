// Tests 10,000 topics: the first rows appear within a second, scrolling is smooth, and six tabs stay responsive.
// Wall-clock frame times are checked only with CONSOLE_LONG.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertSmooth, best, scrolled } from "./frames.mjs";
import { close, visit, withPage } from "./page.mjs";

after(close);

async function firstRows(page) {
  await visit(page, "overview", "Overview");
  const began = Date.now();
  await page.getByRole("link", { name: "Topics", exact: true }).first().click();
  await page
    .getByRole("link", { name: /^many-/ })
    .first()
    .waitFor();
  return Date.now() - began;
}

test("10,000 topics", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page, browser) => {
    const rows = await best(1000, () => firstRows(page));
    assert.ok(rows < 1000, `first rows after ${rows} ms`);
    await assertSmooth(page, "Topics", "many-12");
    if (process.env.CONSOLE_LONG) {
      const frame = await best(50, () => scrolled(page, "Topics"));
      assert.ok(frame < 50, `p90 frame time of ${frame.toFixed(1)} ms`);
    }

    await page.evaluate(() => {
      const a = document.querySelector('[aria-label="Topics, scrollable"]');
      a.scrollTop = a.scrollHeight;
    });
    await page.getByRole("link", { name: "many-9999", exact: true }).waitFor();
    await page.getByRole("searchbox").fill("many-1234");
    await page.getByRole("link", { name: "many-1234", exact: true }).waitFor();
    assert.match(await page.locator("main").innerText(), /1 of 10,0/);

    // Open five more tabs and check that each one stays responsive.
    const others = [];
    while (others.length < 5) {
      others.push(await browser.newPage());
      await visit(others.at(-1), "topics", "Topics");
    }
    for (const tab of [page, ...others]) {
      await tab.getByRole("searchbox").fill("many-4321");
      await tab.getByRole("link", { name: "many-4321", exact: true }).waitFor();
    }
  });
});

test("the data flow pages through and searches 10,000 topics", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "data-flow?view=list", "Data flow");
    await page.getByRole("button", { name: "Next" }).click();
    await page.getByText("21–40 of 10,000").waitFor();
    const response = page.waitForResponse(/q=many-9999/);
    await page.getByLabel("Search the data flow").fill("many-9999");
    await page.getByRole("region", { name: "Data flow of many-9999" }).waitFor();
    t.diagnostic(`a search takes ${Math.round((await response).request().timing().responseStart)} ms`);
  });
});
