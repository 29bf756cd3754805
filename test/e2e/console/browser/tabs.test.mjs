// Tests many tabs at once. Browsers allow six connections per server, so one stream per tab would block the
// seventh tab.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { run } from "./tool.mjs";
import { close, visit, withPage } from "./page.mjs";

after(close);

const produce = (topic, lines) => run("console-producer", ["--topic", topic], lines);

/** Returns the number of shared workers. */
async function workers(page, browser) {
  const { targetInfos } = await (await browser.newCDPSession(page)).send("Target.getTargets");
  return targetInfos.filter((i) => i.type === "shared_worker").length;
}

/** Opens a live tail in ten tabs, uses each one, and then closes the first. */
async function tenTabs(t, topic, shared, context) {
  await run("topics", ["--create", "--topic", topic, "--partitions", "2"]);
  await withPage(t, {}, async (first, browser) => {
    if (context) await browser.addInitScript(context);
    const tabs = [first];
    while (tabs.length < 10) tabs.push(await browser.newPage());
    const all = (act) => Promise.all(tabs.map(act));
    const seen = (text) =>
      all((page) => page.getByRole("table", { name: "Records" }).getByText(text, { exact: true }).waitFor({ timeout: 180_000 }));
    for (const page of tabs) await visit(page, `topics/${topic}/messages?from=live`, topic);
    await produce(topic, ["to all"]);
    await seen("to all");
    assert.equal(await workers(first, browser), shared);

    // Check that each tab can still load another view and receive live data.
    for (const page of tabs) {
      await page.getByRole("link", { name: "Config", exact: true }).click();
      await page.getByText("retention.ms", { exact: true }).waitFor();
      await page.getByRole("link", { name: "Records", exact: true }).click();
    }
    await all((page) => page.getByRole("combobox", { name: "Start position" }).selectOption("live"));
    await seen("to all");

    await tabs.shift().close();
    await produce(topic, ["to those that are left"]);
    await seen("to those that are left");
    await all((page) =>
      page
        .getByText(/2 records/)
        .first()
        .waitFor(),
    );
  });
}

test("ten live tails share one stream, which outlives the first tab", { timeout: 240_000 }, (t) => tenTabs(t, "shared", 1));

test("ten tabs work without SharedWorker", { timeout: 240_000 }, (t) =>
  tenTabs(t, "alone", 0, () => {
    delete globalThis.SharedWorker;
  }),
);

test("a burst of 500 records is shown completely", { timeout: 180_000 }, async (t) => {
  await run("topics", ["--create", "--topic", "burst"]);
  await withPage(t, {}, async (page) => {
    await visit(page, "topics/burst/messages?from=live", "burst");
    await page.getByText(/0 received/).waitFor();
    await produce(
      "burst",
      Array.from({ length: 500 }, (_, i) => `line ${i}`),
    );
    await page.getByText("500 received · 500 shown").waitFor();
    assert.equal(await page.getByText("dropped").count(), 0);
  });
});
