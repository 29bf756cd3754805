// Tests the data flow graph with 1,000 topics, the sorting of tables, and the embedded guides.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertAccessible, close, shot, visit, withPage } from "./page.mjs";
import { run } from "./tool.mjs";

after(close);

const slow = { timeout: 180_000 };

test("the graph finds a pipeline among 1,000 topics, and shows what is upstream and downstream", slow, async (t) => {
  await withPage(t, { axe: true }, async (page) => {
    const node = (name) => page.getByRole("region", { name: "Data flow graph" }).getByRole("link", { name: new RegExp(`^${name},`) });
    await visit(page, "data-flow", "Data flow");
    await page.getByText("Showing 60 of 1,004 topics and applications.").waitFor();
    await page.getByLabel("Search the data flow").fill("invoices");
    await page.getByText("Showing 5 of 1,004").waitFor();
    let right = 0;
    for (const name of ["checkout", "orders", "billing", "invoices"]) {
      const box = await node(name).boundingBox();
      assert.ok(box.x > right, `${name} is to the right of its source`);
      right = box.x + box.width;
    }
    await node("orders").press("Enter");
    await page.waitForURL(/node=topic%3Aorders/);
    await page.reload();
    const [upstream, downstream] = [0, 1].map((i) => page.getByRole("region", { name: "Selection" }).getByRole("definition").nth(i));
    await upstream.waitFor();
    assert.deepEqual(await upstream.getByRole("link").allInnerTexts(), ["checkout"]);
    assert.deepEqual(await downstream.getByRole("link").allInnerTexts(), ["billing", "invoices", "retries"]);
    await assertAccessible(page, "graph");
    await shot(page, "data-flow-graph");

    const advice = page.getByText("Some clients have a default ID, such as rdkafka");
    assert.equal(await advice.count(), 0);
    await visit(page, "data-flow?q=rdkafka", "Data flow");
    await advice.waitFor();
  });
});

test("a table sorts all of its rows, including those that it has not drawn", slow, async (t) => {
  await run("topics", ["--alter", "--topic", "feed-0", "--partitions", "120"]);
  // The keys spread the records, so that one partition has about 2 KiB and others about 70 B, which is more if compared as text.
  const records = [`large\t${"x".repeat(2000)}`, ...["a", "b", "c", "d"].map((key) => `${key}\tsmall`)];
  await run("console-producer", ["--topic", "feed-0", "--property", "parse.key=true"], records);
  await withPage(t, {}, async (page) => {
    const sortBy = (name) => page.getByRole("columnheader", { name }).getByRole("button", { name: "Sort" }).click();
    await visit(page, "topics/feed-0/partitions", "feed-0");
    await page.locator('[aria-rowcount="121"]').waitFor();
    await sortBy(/^Partition/);
    await page.locator('[aria-rowindex="2"]').getByRole("cell", { name: "119", exact: true }).waitFor();
    await sortBy(/^Size/);
    await page
      .locator('[aria-rowindex="2"]')
      .getByRole("cell", { name: /^[\d.]+ KiB/ })
      .waitFor();
    await page
      .locator('[aria-rowindex="3"]')
      .getByRole("cell", { name: /^[1-9]\d+ B/ })
      .waitFor();
    await visit(page, "topics/orders/messages", "orders");
    await page.getByRole("columnheader", { name: "Offset" }).waitFor();
    assert.equal(await page.getByRole("button", { name: "Sort" }).count(), 0, "a page of records is not the whole topic");
    await visit(page, "brokers/1/logdirs", "Broker 1");
    await sortBy(/^Partition|^Topic|^Replica/);
    const names = await page.locator("tbody td:first-child").allInnerTexts();
    assert.ok(names.length > 1);
    assert.deepEqual(names, names.toSorted(new Intl.Collator("en", { numeric: true }).compare));
  });
});

test("a search that lacks value. gets a suggestion", slow, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "topics/orders/messages", "orders");
    await page.getByLabel("Search by text or filter expression").fill("total > 290");
    await page.getByRole("button", { name: "Did you mean value.total > 290?" }).click();
    await page.getByText(/^1 found/).waitFor();
  });
});

test("an empty page links to its guide, whose links lead to other guides", slow, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "storage", "Tiered storage");
    await page.getByRole("link", { name: "Read the guide" }).click();
    await page.getByRole("article").getByText("storage.url").first().waitFor();
    await page.locator('article a[href*="/docs/"]:not([href*="tiered-storage"])').first().click();
    await page.waitForURL((url) => !url.pathname.endsWith("tiered-storage"));
    await page.getByRole("article").getByRole("heading").first().waitFor();
    await visit(page, "docs/tutorials/console-tour", "A tour of the console");
    await page.getByRole("img", { name: "The list of topics" }).evaluate((picture) => picture.decode());
  });
});
