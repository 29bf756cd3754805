// Regression tests for bugs found in everyday use.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertCommand, base, close, produceForm, shot, visit, withPage } from "./page.mjs";
import { interrupt, killTools, run, tool } from "./tool.mjs";

after(close);
after(killTools);

const slow = { timeout: 180_000 };

test("malformed URLs do not blank the page", { timeout: 180_000 }, async (t) => {
  const places = [
    "from=time&time=1797597906000000000",
    "from=time&time=99999999999999999999",
    "from=time&time=-5",
    "from=offset&offset=9999999999999999999",
    "partitions=1e99,-1,x",
    "message=x",
    "message=-",
    "message=99-99",
    "limit=x&from=x&until=999999999999999999",
    "filter=%28%28&q=%00",
  ].map((query) => [`topics/orders/messages?${query}`, "orders"]);
  places.push(
    ["groups?sort=x&state=%00&desc=7", "Consumer groups"],
    ["topics?sort=x&health=x", "Topics"],
    ["brokers/x/configs", "Broker NaN"],
    ["learn?step=x&topic=%00", "Learn"],
  );
  await withPage(t, { allow: /status of 4/ }, async (page) => {
    for (const [place, heading] of places) await visit(page, place, heading);
    await visit(page, "topics/orders/messages?from=time&time=1797597906000000000", "orders");
    assert.match(await page.getByLabel("Start time", { exact: true }).inputValue(), /^2026-12-18 /); // nanoseconds
  });
});

test("a render error is reported and navigation still works", { timeout: 180_000 }, async (t) => {
  await withPage(t, { allow: /./ }, async (page) => {
    await page.route(/\/messages\?/, (route) => route.fulfill({ json: { messages: 5 } }));
    await visit(page, "topics/orders/messages", "Failed to display this page");
    await page.getByRole("link", { name: "Consumer groups", exact: true }).click();
    await page.getByRole("heading", { level: 1, name: "Consumer groups" }).waitFor();
  });
});

test("a truncated value is copied in full", { timeout: 180_000 }, async (t) => {
  const cluster = (await (await fetch(`${base}/api/v1/meta`)).json()).defaultCluster;
  const value = `{"long":"${"é".repeat(400_000)}"}`;
  await run("topics", ["--create", "--topic", "long"]);
  const sent = await fetch(`${base}/api/v1/clusters/${cluster}/topics/long/messages`, {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify({ messages: [{ value }] }),
  });
  assert.equal(sent.status, 200);
  await withPage(t, { context: { permissions: ["clipboard-read", "clipboard-write"] } }, async (page) => {
    await visit(page, "topics/long/messages?message=0-0", "long");
    await page.getByRole("button", { name: "Copy value" }).click();
    await page.getByRole("button", { name: "Copied" }).waitFor();
    assert.equal((await page.evaluate(() => navigator.clipboard.readText())) === value, true);
  });
});

test("a reset is blocked while the group has members", { timeout: 180_000 }, async (t) => {
  const consumer = tool("console-consumer", ["--topic", "orders", "--group", "busy", "--from-beginning"]);
  await withPage(t, {}, async (page) => {
    await visit(page, "groups/busy", "busy");
    await page.getByRole("table", { name: "Members" }).waitFor(slow);
    await page.getByRole("table", { name: "Offsets by partition" }).getByRole("link", { name: "orders" }).first().waitFor(slow);
    await page.getByRole("button", { name: "Reset offsets…" }).click();
    const dialog = page.getByRole("dialog");
    const reset = dialog.getByRole("button", { name: "Reset", exact: true });
    await dialog.getByText("will be consumed again").waitFor(slow);
    assert.equal(await reset.isDisabled(), true);
    const colour = (e) => e.evaluate((b) => getComputedStyle(b).color);
    const disabled = await colour(reset);
    await shot(page, "reset-blocked");
    await interrupt(consumer);
    await reset.and(page.locator(":enabled")).waitFor(slow);
    assert.notEqual(await colour(reset), disabled, "a red button that is disabled looks it");
    await reset.click();
    await dialog.waitFor({ state: "detached" });
  });
});

test("the page of a deleted topic has no actions", { timeout: 180_000 }, async (t) => {
  await run("topics", ["--create", "--topic", "deleted"]);
  await withPage(t, { allow: /status of 404/ }, async (page) => {
    await visit(page, "topics/deleted/messages", "deleted");
    await page.getByRole("button", { name: "Produce", exact: true }).waitFor();
    await run("topics", ["--delete", "--topic", "deleted"]);
    await page.getByText("This topic does not exist").waitFor(slow);
    assert.equal(await page.locator("main").getByRole("button").count(), 0);
    await shot(page, "deleted-topic");
  });
});

test("overview counts match the other pages", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "/clusters", "Clusters");
    const row = page.getByRole("row").filter({ hasText: "brolga" }).first();
    await row.waitFor();
    const heads = await page.getByRole("columnheader").allInnerTexts();
    const here = await row
      .getByRole("cell")
      .nth(heads.findIndex((h) => h.startsWith("Topics")))
      .innerText();
    await visit(page, "overview", "Overview");
    const group = page.getByRole("table", { name: "Groups with lag" }).getByRole("row").filter({ hasText: "Pizza" });
    await group.getByText(/\d+ (ms|s|min)/).waitFor(slow);
    const there = await page
      .locator("dt", { hasText: /^Topics$/ })
      .locator("xpath=following-sibling::dd[1]")
      .innerText();
    assert.equal(there, here);
  });
});

test("the equivalent command includes every line", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "topics/tail/messages?produce=1", "tail");
    const form = produceForm(page);
    await form.getByRole("textbox", { name: "Value", exact: true }).fill("one\ntwo\nthree");
    await form.getByLabel("One record per line").check();
    await assertCommand(form, /"one".*"two".*"three".* \| brolga produce tail/);
  });
});
