// The charts on Overview, and the alignment of pages.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertAccessible, assertFits, assertInSidebar, close, shot, visit, withPage } from "./page.mjs";

after(close);

test("charts show broker metrics for the selected time range", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "overview", "Overview");
    await page.getByRole("img", { name: /^Records per second: produced \d/ }).waitFor();
    await page.getByRole("img", { name: /^p99 request latency: produce \(total time\) [\d.]+ ms/ }).waitFor();
    await page.getByRole("img", { name: /^Bytes per second: in \d.*, out \d/ }).waitFor();
    const response = page.waitForResponse((r) => r.url().includes("/history?minutes=360"));
    await page.getByRole("button", { name: "6 h" }).click();
    const history = await (await response).json();
    assert.ok(history.times.length > 0 && Object.values(history).every((line) => line.length === history.times.length));
    await page.reload();
    await page.getByRole("button", { name: "6 h", pressed: true }).waitFor();
  });
});

test("the top bar and the page are aligned at every width", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    for (const [place, heading] of [
      ["overview", "Overview"],
      ["topics", "Topics"],
      ["topics/orders/config", "orders"],
      ["groups", "Consumer groups"],
      ["brokers", "Brokers"],
    ]) {
      await visit(page, place, heading);
      await page.getByRole("table").first().waitFor();
      for (const width of [360, 1280, 1920, 2560]) {
        await page.setViewportSize({ width, height: 900 });
        const [bar, body] = await page.evaluate(() =>
          [document.querySelector("header"), document.querySelector("main h1").closest("main > div > div")].map(
            (e) => e.getBoundingClientRect().right - Number.parseFloat(getComputedStyle(e).paddingRight),
          ),
        );
        const table = await page.evaluate(() =>
          Math.max(...[...document.querySelectorAll("main [role=region]")].map((e) => e.getBoundingClientRect().right)),
        );
        assert.deepEqual([body, table], [bar, bar], `${place} at ${width} px`);
      }
    }
  });
});

test("charts with data say that they lack some brokers", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    const latencyProblem = "Some brokers are missing.";
    const lines = ["recordsIn", "recordsOut", "lag", "logGrowth", "bytesIn", "bytesOut", "produceMs", "fetchMs"].map((name) => [name, [1]]);
    const json = { ...Object.fromEntries(lines), times: [Date.now()], latencyProblem };
    await page.route(/\/history\?/, (route) => route.fulfill({ json }));
    await visit(page, "overview", "Overview");
    await page.getByText(latencyProblem, { exact: true }).waitFor();
  });
});

test("the sidebar lists the features that the demo uses", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    for (const name of ["Data flow", "Schemas"]) await assertInSidebar(page, name);
  });
});

test("recommendations are one click from a healthy Overview, and are checked only then", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    let checks = 0;
    page.on("request", (request) => (checks += request.url().includes("/api/") && request.url().endsWith("/recommendations")));
    await visit(page, "overview", "Overview");
    assert.equal(checks, 0);

    await page.getByRole("link", { name: "Recommendations" }).click();
    const card = page.getByRole("listitem").filter({ hasText: "The cluster has only one broker." });
    await card.getByText("What to do").click();
    await card.getByText(/kafka-configs .*log\.durability=fsync/).waitFor();
    await assertAccessible(page, "recommendations");
    await shot(page, "recommendations");
    await assertFits(page, "recommendations");
  });
});
