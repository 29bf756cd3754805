// Tests live updates: memory use of a live tail, and recovery after a broker restart.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { close, visit, withPage } from "./page.mjs";

after(close);

const control = process.env.CONTROL_URL;
const controlBroker = async (what) => assert.equal((await fetch(`${control}/${what}`, { method: "POST" })).status, 200, what);

test("a live tail of 100,000 records uses bounded memory", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "topics/tail/messages?from=live", "tail");
    await page.getByText("Waiting for new records").waitFor();
    const seconds = Number(process.env.TAIL_SECONDS);
    await controlBroker(`flood?messages=100000&seconds=${seconds}`);
    let maxHeap = 0;
    const until = Date.now() + (seconds + 5) * 1000;
    while (Date.now() < until) {
      await page.waitForTimeout(1000);
      maxHeap = Math.max(maxHeap, await page.evaluate(() => performance.memory.usedJSHeapSize));
    }
    const text = await page.locator("main").innerText();
    const number = (pattern) => Number(text.match(pattern)?.[1].replaceAll(",", "") ?? NaN);
    assert.ok(number(/([\d,]+) received/) >= 100_000, text.match(/.* received.*/)?.[0]);
    assert.equal(
      number(/([\d,]+) shown/) + (number(/([\d,]+) dropped/) || 0) >= 100_000,
      true,
      "shown and dropped add up to the received count",
    );
    assert.ok(maxHeap < 200 << 20, `heap of ${Math.round(maxHeap / (1 << 20))} MB`);

    await page.getByRole("button", { name: "Pause", exact: true }).click();
    await page.getByRole("button", { name: "Resume", exact: true }).waitFor();
  });
});

test("the page recovers after a broker restart", { timeout: 180_000 }, async (t) => {
  await withPage(t, { allow: /Failed to load resource|net::ERR/ }, async (page) => {
    await visit(page, "topics/orders/partitions", "orders");
    await page.getByRole("table", { name: "Partitions" }).getByText("in sync").first().waitFor();
    await controlBroker("stop");
    await page.getByText("not responding").first().waitFor({ timeout: 180_000 });
    await page.locator("[data-stale-page]").getByText("Stale data.").waitFor();
    await controlBroker("start");
    await page.getByText("not responding").first().waitFor({ state: "detached", timeout: 180_000 });
    await page.getByRole("table", { name: "Partitions" }).getByText("in sync").first().waitFor();
  });
});
