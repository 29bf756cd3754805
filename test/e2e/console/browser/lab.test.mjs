// Tests the Lab page of a three-broker "brolga lab": stopping and starting a broker updates leaders and the ISR.
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { assertAccessible, assertCommand, assertFits, close, inTheme, settled, shot, themes, visit, withPage } from "./page.mjs";
import { killTools, run } from "./tool.mjs";

after(close);
after(killTools);

const topic = "testreplicated";
const slow = { timeout: 180_000 };

/** Returns the rows of the partition table as {state, leader, isr}. */
const partitions = (page) =>
  page
    .locator('[role=table][aria-label=Partitions] [role=row][aria-rowindex]:not([aria-rowindex="1"])')
    .evaluateAll((rows) =>
      rows
        .map((r) => [...r.querySelectorAll("[role=cell]")].map((c) => c.textContent))
        .map((c) => ({ state: c[1], leader: Number.parseInt(c[2], 10), isr: c[4].split(", ").map(Number) })),
    );

/** Waits until the partitions satisfy a condition, without interacting with the page. */
async function until(page, what, holds) {
  let rows = [];
  for (const end = Date.now() + slow.timeout; Date.now() < end; await page.waitForTimeout(200)) {
    rows = await partitions(page);
    if (rows.length === 3 && holds(rows)) return;
  }
  assert.fail(`${what}: ${JSON.stringify(rows)}`);
}

const toTopic = (page) => page.getByRole("link", { name: "View partition details" }).click();
const toLab = (page) => page.getByRole("link", { name: "Lab", exact: true }).click();
const row = (page, broker) => page.getByRole("table", { name: "Lab brokers" }).getByRole("row", { name: new RegExp(`^Broker ${broker} `) });

/** Waits until Overview and Brokers state as many partitions as they list leaders, and the leader shares add up to 100%. */
async function numbersAgree(context) {
  const page = await context.newPage();
  for (const [heading, counts] of [
    ["Overview", /Partitions\s*(\d+) \+ (\d+) internal/],
    ["Brokers", /(\d+) in your topics and (\d+) in internal topics/],
  ]) {
    await visit(page, heading.toLowerCase(), heading);
    await page.waitForFunction((pattern) => {
      const stated = pattern.exec(document.body.textContent);
      const [head, ...rows] = document.querySelectorAll("table[aria-label=Brokers] tr");
      if (!stated || !head) return false;
      const column = [...head.cells].findIndex((c) => c.textContent.startsWith("Leaders"));
      return rows.reduce((sum, r) => sum + Number.parseInt(r.cells[column].textContent, 10), 0) === Number(stated[1]) + Number(stated[2]);
    }, counts);
  }
  const shares = await page.getByRole("cell", { name: /%\)$/ }).allInnerTexts();
  const total = shares.reduce((sum, share) => sum + Number(/(\d+)%/.exec(share)[1]), 0);
  assert.ok(Math.abs(total - 100) <= shares.length / 2, shares.join()); // each is rounded
  await page.close();
}

// This comes first, because the controller holds the election by itself shortly after a broker has restarted.
test("an election is offered while the preferred leader is in sync and does not lead", slow, async (t) => {
  await run("topics", ["--create", "--topic", "swapped", "--replica-assignment", "1:2"]);
  const swap = JSON.stringify({ version: 1, partitions: [{ topic: "swapped", partition: 0, replicas: [2, 1] }] });
  const directory = mkdtempSync(join(tmpdir(), "swap-"));
  t.after(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, "swap.json"), swap);
  await run("reassign-partitions", ["--execute", "--reassignment-json-file", join(directory, "swap.json")]);

  await withPage(t, { axe: true }, async (page) => {
    await visit(page, "topics/swapped/partitions", "swapped");
    const offer = page.getByText("1 partition can return to the preferred leader");
    await offer.waitFor();
    await page.getByRole("button", { name: "Elect leaders…" }).click();
    await assertAccessible(page, "elect leaders");
    await page.getByRole("dialog").getByRole("button", { name: "Elect", exact: true }).click();
    await offer.waitFor({ state: "detached" });
  });
  await run("topics", ["--delete", "--topic", "swapped"]);
});

test("a broker can be stopped and started", { timeout: 240_000 }, async (t) => {
  await run("topics", ["--create", "--topic", topic, "--partitions", "3", "--replication-factor", "3"]);
  // The first group creates an internal topic.
  await run("consumer-groups", ["--reset-offsets", "--group", "counted", "--topic", topic, "--to-latest", "--execute"]);
  await withPage(t, {}, async (page) => {
    await visit(page, "lab", "Lab");
    for (const broker of [1, 2, 3]) await row(page, broker).getByText("running").waitFor(slow);
    // Until the console's next sample, the page may still show the topic that the previous test has deleted.
    await page.locator(`main a[href*="/topics/${topic}/"]`).waitFor();
    await toTopic(page);
    await until(page, "all in sync at first", (rows) => rows.every((p) => p.isr.length === 3) && rows.some((p) => p.leader === 2));
    await numbersAgree(page.context());

    await toLab(page);
    await page.getByRole("button", { name: "Stop broker 2" }).click();
    await row(page, 2).getByText("stopped").waitFor(slow);
    await assertCommand(page.locator("main"), "brolga lab stop 2");
    await toTopic(page);
    await until(page, "broker 2 left the ISR", (rows) =>
      rows.every((p) => p.leader !== 2 && p.leader > 0 && !p.isr.includes(2) && p.isr.length === 2),
    );
    assert.equal(await page.getByText(/preferred leader|Elect leaders/).count(), 0, "no election can succeed");

    // The health summary appears once, and the ISR changes are grouped under one event.
    await page.getByRole("link", { name: "Overview", exact: true }).click();
    const verdict = page.getByText("Broker 2 is down");
    await verdict.waitFor(slow);
    await page.getByText(/^\d+ under-replicated partitions/).waitFor(slow);
    assert.equal(await verdict.count(), 1);
    const event = page.getByText(/^Broker 2 went offline: .*replicas left the ISR/);
    await event.waitFor(slow);
    assert.equal(
      await page
        .getByText(/left the ISR \(now/)
        .filter({ visible: true })
        .count(),
      0,
    );
    await event.click();
    await page.getByText(`${topic}-0: broker 2 left the ISR`).waitFor();
    await numbersAgree(page.context());

    await toLab(page);
    await page.getByRole("button", { name: "Start broker 2" }).click();
    await row(page, 2).getByText("running").waitFor(slow);
    await toTopic(page);
    await until(page, "in sync again", (rows) => rows.every((p) => p.isr.length === 3 && p.state === "in sync"));
  });
});

test("a throttled reassignment runs and its throttle can be removed", { timeout: 240_000 }, async (t) => {
  await run("topics", ["--create", "--topic", "moving", "--partitions", "1", "--replication-factor", "1"]);
  await withPage(t, { axe: true }, async (page) => {
    await visit(page, "brokers", "Brokers");
    await page.getByRole("button", { name: "Reassign partitions…" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Topics").fill("moving");
    await dialog.getByLabel("Replication factor").fill("3");
    await dialog.getByLabel("Throttle (MiB/s)").fill("0.1");
    await assertCommand(dialog, /kafka-reassign-partitions .*--execute --throttle 104858/);
    await assertAccessible(page, "move replicas");
    await dialog.getByRole("button", { name: "Reassign", exact: true }).click();
    await page.getByText("No reassignment is in progress, but a throttle of 102 KiB/s is still set").waitFor(slow);
    assert.match(await run("configs", ["--describe", "--entity-type", "topics", "--entity-name", "moving"]), /throttled/);
    for (const theme of themes) {
      await inTheme(page, theme);
      await assertAccessible(page, `moves, ${theme}`);
      await shot(page, `moves-${theme}`);
    }
    await page.getByRole("button", { name: "Remove throttle…" }).click();
    await dialog.getByRole("button", { name: "Remove", exact: true }).click();
    await page.getByText("is still set").waitFor({ state: "detached", ...slow });
    assert.match(await run("topics", ["--describe", "--topic", "moving"]), /ReplicationFactor: 3/);
    assert.doesNotMatch(await run("configs", ["--describe", "--entity-type", "topics", "--entity-name", "moving"]), /throttled/);
  });
});

test("the tutorial links to the Lab page", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "learn?step=failover", "Learn");
    await page.getByRole("link", { name: "Lab page" }).click();
    await page.getByRole("heading", { level: 1, name: "Lab" }).waitFor();
  });
});

test("the Lab page is accessible in both themes with a broker offline", { timeout: 180_000 }, async (t) => {
  await withPage(t, { axe: true, context: { reducedMotion: "reduce" } }, async (page) => {
    await visit(page, "lab", "Lab");
    await page.getByRole("button", { name: "Stop broker 3" }).click();
    await row(page, 3).getByText("stopped").waitFor(slow);
    await page.getByRole("img", { name: /leader \d, ISR \d \d(;|$)/ }).waitFor(slow);
    await page
      .getByRole("button", { name: "Dismiss" })
      .first()
      .click({ timeout: 1000 })
      .catch(() => undefined);
    for (const place of ["lab", "topic"]) {
      if (place === "topic") await toTopic(page);
      await settled(page);
      for (const theme of themes) {
        await inTheme(page, theme);
        await assertAccessible(page, `${place}, ${theme}`);
        await shot(page, `${place === "lab" ? "lab" : "partitions-away"}-${theme}`);
      }
    }
    await toLab(page);
    await inTheme(page, "light");
    await assertFits(page, "lab");
    await page.setViewportSize({ width: 1400, height: 860 });
    await page.getByRole("button", { name: "Start broker 3" }).click();
    await row(page, 3).getByText("running").waitFor(slow);
  });
});

test("an unclean election says why it is needed, and warns once", slow, async (t) => {
  await run("topics", ["--create", "--topic", "stranded", "--replica-assignment", "2"]);
  const directory = mkdtempSync(join(tmpdir(), "stranded-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const file = join(directory, "add.json");
  writeFileSync(file, JSON.stringify({ version: 1, partitions: [{ topic: "stranded", partition: 0, replicas: [1] }] }));

  await withPage(t, {}, async (page) => {
    await visit(page, "lab", "Lab");
    await page.getByRole("button", { name: "Stop broker 2" }).click();
    await row(page, 2).getByText("stopped").waitFor(slow);
    await run("reassign-partitions", ["--execute", "--reassignment-json-file", file]); // the new replica has no leader to copy

    await visit(page, "topics/stranded/partitions", "stranded");
    await page.getByRole("button", { name: "Elect leaders…" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByText("No in-sync replica is available for 1 partition.").waitFor();
    await dialog.getByLabel("Unclean election").check();
    await assertCommand(dialog, /--election-type unclean/);
    assert.equal(await dialog.getByText("permanently lost").count(), 1);
  });
});
