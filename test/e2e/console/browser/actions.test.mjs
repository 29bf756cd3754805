// Tests that the console acts on no more, and shows no less, than it says.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFile } from "node:fs/promises";
import { after, test } from "node:test";
import { close, visit, withPage } from "./page.mjs";
import { brolga } from "./tool.mjs";

after(close);

const long = { timeout: 240_000 };
const button = (place, name) => place.getByRole("button", { name, exact: true });
const search = (page) => page.getByLabel("Search by text or filter expression");

/** Returns the committed records of a topic as librdkafka reads them. */
function throughLibrdkafka(topic) {
  const args = ["-b", process.env.BOOTSTRAP, "-Ceq", "-t", topic, "-f", "%K %k %S %s %h %T\\n"];
  return execFileSync("kcat", args, { encoding: "latin1" });
}

test("export and copy refuse an invalid filter, and take only committed records", long, (t) =>
  withPage(t, {}, async (page) => {
    const menu = page.getByRole("dialog", { name: "Export" });
    await visit(page, "topics/pay/messages", "pay");
    await search(page).fill('key = "my key"');
    await button(page, "Search as text").waitFor();
    await button(page, "Export").click();
    await menu.getByText("Complete or clear the search first.").waitFor();
    assert.equal(await menu.locator("a, button").count(), 0);
    await page.keyboard.press("Escape");

    await search(page).fill("");
    await button(page, "Export").click();
    const download = page.waitForEvent("download");
    await menu.getByRole("link", { name: "Export NDJSON" }).click();
    assert.equal((await download).suggestedFilename(), "pay.ndjson");
    brolga("produce pay-loaded", await readFile(await (await download).path()));

    await button(menu, "Copy to another topic…").click();
    const dialog = page.getByRole("dialog", { name: "Copy records from pay" });
    await dialog.getByText("2 records will be copied.").waitFor();
    await dialog.getByLabel("Destination topic").fill("pay-copy");
    await dialog.getByLabel("Add headers").uncheck();
    await button(dialog, "Copy").click();
    await page.getByText("2 records copied from pay to pay-copy.").waitFor();

    const original = throughLibrdkafka("pay");
    assert.equal(original.trim().split("\n").length, 2);
    for (const topic of ["pay-loaded", "pay-copy"]) assert.equal(throughLibrdkafka(topic), original, topic);

    await button(page, "Export").click();
    await menu.getByLabel("Include aborted and open transactions").check();
    await button(menu, "Copy to another topic…").click();
    await dialog.getByText("4 records will be copied.").waitFor();
  }),
);

test("a copy takes the records that it has counted, and no later ones", long, (t) =>
  withPage(t, {}, async (page) => {
    brolga("topic create growing growing-copy --partitions 2");
    brolga("produce growing --partition 1", "counted");
    await visit(page, "topics/growing/messages", "growing");
    await button(page, "Export").click();
    await button(page, "Copy to another topic…").click();
    await page.getByText("1 record will be copied.").waitFor();

    brolga("produce growing --input json", JSON.stringify({ partition: 0, timestamp: Date.now() - 600_000, value: "older, but later" }));
    await page.getByLabel("Destination topic").fill("growing-copy");
    await button(page, "Copy").click();
    await page.getByText("1 record copied").waitFor();
    assert.equal(brolga("consume growing-copy").trim(), "counted");
  }),
);

test("a failed export saves no file", long, (t) =>
  withPage(t, {}, async (page) => {
    page.on("download", () => assert.fail("a file was saved"));
    await visit(page, "topics/pay/messages?partitions=7", "pay");
    await button(page, "Export").click();
    await page.getByRole("link", { name: "Export CSV" }).click();
    await page.getByText(/No file was saved.*partition/).waitFor();
  }),
);

test("numbers show their units, and a selection survives a change beside it", long, (t) =>
  withPage(t, {}, async (page) => {
    const dialog = page.getByRole("dialog");
    await visit(page, "topics", "Topics");
    await page.getByRole("checkbox", { name: "Select late" }).check();
    await page.getByRole("button", { name: "Change config" }).click();
    await dialog.getByLabel("Config", { exact: true }).selectOption("retention.ms");
    await dialog.getByLabel("Value of retention.ms").fill("3");
    await dialog.getByText("The value is 3 ms.").waitFor();

    await visit(page, "quotas", "Quotas");
    await page.getByRole("button", { name: "Add quota" }).first().click();
    await dialog.getByLabel("Fetch rate").fill("10");
    await dialog.getByText("Fetch rate of 10 B/s all but stops a client.").waitFor();
    await dialog.getByText("This default applies to every client").waitFor();

    await visit(page, "access/acls", "Access");
    await button(page, "Add ACL").click();
    await dialog.getByLabel("Operation").selectOption("ALL");
    await dialog.getByLabel("Resource").selectOption("GROUP");
    assert.equal(await dialog.getByLabel("Operation").inputValue(), "ALL");
    await dialog.getByLabel("Name", { exact: true }).fill("shop.");
    await dialog.getByText("To match a prefix, select Prefixed.").waitFor();
  }),
);

test("times mean one thing on a page", long, (t) =>
  withPage(t, { context: { timezoneId: "Asia/Kolkata" } }, async (page) => {
    await visit(page, `topics/late/messages?from=time&filter=${encodeURIComponent('timestamp > "2020-01-08 16:32:53"')}`, "late");
    await page.getByText("A time without an offset is in UTC.").waitFor();
    await page.getByText("until (exclusive)").waitFor();
    await search(page).fill("");
    await search(page).pressSequentially(" || offset > 9");
    await page.keyboard.press("Home");
    await page.keyboard.type('timestamp > "2020-01-09 16:32:53" && offset < 9');
    assert.equal(await search(page).inputValue(), 'timestamp > "2020-01-09 16:32:53+05:30" && offset < 9 || offset > 9');
    await page.getByText("4 found").waitFor();
    await page.getByLabel("Start time", { exact: true }).fill("2020-01-09");
    await page.waitForURL(new RegExp(`time=${Date.parse("2020-01-09T00:00+05:30")}`));

    const dialog = page.getByRole("dialog");
    await button(page, "More").click();
    await page.getByRole("menuitem", { name: "Delete records…" }).click();
    await dialog.getByLabel("Delete", { exact: true }).selectOption("time");
    await dialog.getByLabel("Time", { exact: true }).fill(new Date(Date.now() - 24 * 3_600_000).toISOString());
    await dialog.getByText("2 older records will stay").waitFor();
  }),
);

test("Live follows added partitions and a topic that is created again", long, (t) =>
  withPage(t, {}, async (page) => {
    brolga("produce live", "first");
    await visit(page, "topics/live/messages?from=live", "live");
    await page.getByText("first", { exact: true }).waitFor();
    brolga("topic add-partitions live --total 2 --yes");
    brolga("produce live --partition 1", "added");
    await page.getByText("added", { exact: true }).waitFor();
    await page.getByText("2 partitions").waitFor();

    brolga("topic delete live --yes");
    brolga("topic create live --partitions 3");
    brolga("produce live --partition 2", "again");
    await page.getByText("first", { exact: true }).waitFor({ state: "detached" });
    await page.getByText("again", { exact: true }).waitFor();
    await page.getByText("3 partitions").waitFor();
    await page.getByText(/\b1 record · /).waitFor();
  }),
);

test("a group that waits for a transaction is listed before it is late", long, (t) =>
  withPage(t, {}, async (page) => {
    await visit(page, "transactions", "Transactions");
    await page.getByRole("row").filter({ hasText: "held" }).getByRole("link", { name: "waiting" }).waitFor();
  }),
);

test("a page that ran out of time does not say that there are no records", long, (t) =>
  withPage(t, {}, async (page) => {
    await page.route("**/topics/late/messages?*", async (route) => {
      const answer = await (await route.fetch()).json();
      await route.fulfill({ json: { ...answer, messages: [], progress: { ...answer.progress, complete: false, stopped: "time" } } });
    });
    await visit(page, "topics/late/messages", "late");
    await page.getByText("The read reached its limit").waitFor();
    assert.equal(await page.getByText("No records in this range").count(), 0);
  }),
);

test("a redrive ends only on Stop, and says how far it got", long, (t) =>
  withPage(t, {}, async (page) => {
    // The quota makes the whole redrive take minutes.
    brolga("configs --alter --entity-type clients --entity-default --add-config producer_byte_rate=2000");
    const dialog = page.getByRole("dialog");
    await visit(page, "topics/jobs-dlq/dead-letters", "jobs-dlq");
    await button(page, "Redrive all…").click();
    await dialog.getByText("60,000 records").waitFor();
    await button(dialog, "Redrive").dblclick();
    await page.mouse.click(5, 5);
    for (const _ of [1, 2]) await page.keyboard.press("Escape");
    await dialog.getByText(/^[1-9][\d,]* redriven/).waitFor();
    await button(dialog, "Stop").click();

    const result = await page.getByText("The redrive was stopped.").textContent();
    const written = brolga("consume jobs --format %p").length;
    assert.ok(written < 60_000);
    assert.equal(/([\d,]+) records from jobs-dlq redriven/.exec(result)[1].replaceAll(",", ""), String(written));
    await page.getByText(`60,000 records, ${written.toLocaleString("en-US")} redriven`).waitFor();
  }),
);

test("a copy can be stopped from another page", long, (t) =>
  withPage(t, {}, async (page) => {
    brolga("configs --alter --entity-type clients --entity-default --add-config producer_byte_rate=20000");
    brolga("topic create jobs-copy");
    await visit(page, "topics", "Topics");
    await page.getByRole("link", { name: "jobs-dlq", exact: true }).click();
    await button(page, "Export").click();
    await button(page, "Copy to another topic…").click();
    await page.getByLabel("Destination topic").fill("jobs-copy");
    await button(page, "Copy").click();
    await page.getByText(/^[\d,]+ written/).waitFor();
    await page.goBack();
    await page.getByText("The copy from jobs-dlq is still running.").waitFor();
    await button(page, "Stop").click();

    const result = await page.getByText("The copy was stopped.").textContent();
    assert.equal(/(\d+) records copied/.exec(result)[1], String(brolga("consume jobs-copy --format %p").length));
    await page.getByText("is still running").waitFor({ state: "detached" });
  }),
);
