// Tests a three-broker cluster with running clients and long names: the layout of every page, the data flow and an incident.
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { renameSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { after, before, test } from "node:test";
import { assertAccessible, assertFits, clippedCells, close, inTheme, settled, shot, themes, visit, withPage } from "./page.mjs";
import { run } from "./tool.mjs";

after(close);

const topic = "prod.eu_central_1.payments.card_transactions.authorization_events.enriched.v2";
const group = "fraud_detection_realtime_scoring_service.prod.eu_central_1.blue";
const user = "svc_fraud_detection_realtime_scoring.prod@payments.example.com";
const slow = { timeout: 400_000 };
const brolga = (line) => execFileSync(process.env.BROLGA_BINARY, [...line.split(" "), "--bootstrap-server", process.env.BOOTSTRAP]);

before(async () => {
  brolga(`acls --add --allow-principal User:${user} --consumer --topic ${topic} --group ${group}`);
  brolga(`configs --alter --user ${user} --client ${group} --add-config producer_byte_rate=104857600`);
  brolga(`configs --alter --client-defaults --add-config consumer_byte_rate=104857600`);
  brolga(`configs --alter --user ${user} --add-config SCRAM-SHA-256=[password=secret]`);
  brolga(`client-metrics --alter --name ${group} --metrics org.apache.kafka.consumer.fetch.manager.records.lag --match client_id=${group}`);
  brolga(`role add payments_platform_production_operators User:${user}`);
  brolga("backup create");
  const response = await fetch(`${process.env.REGISTRY_URL}/subjects/${topic}-value/versions`, {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify({ schema: '"string"' }),
  });
  assert.equal(response.status, 200);
});

async function inBothThemes(page, name) {
  for (const theme of themes) {
    await inTheme(page, theme);
    await assertAccessible(page, `${name}, ${theme}`);
    await shot(page, `${name}-${theme}`);
  }
  await inTheme(page, "light");
}

test("no cell is clipped on any page or tab", slow, async (t) => {
  await withPage(t, {}, async (page) => {
    const links = (selector) => page.locator(selector).evaluateAll((all) => all.map((a) => a.pathname));
    await visit(page, "transactions", "Transactions");
    await page.locator("[role=cell] a").first().waitFor();
    const cluster = dirname(new URL(page.url()).pathname);
    const details = [`topics/${topic}/messages`, `groups/${group}`, "groups/mailers", "brokers/1/configs", `schemas/${topic}-value/schema`];
    const places = new Set([...(await links("nav a, [role=cell] a")), ...details.map((place) => `${cluster}/${place}`)]);
    const clipped = [];
    for (const place of places) {
      await visit(page, place);
      await settled(page);
      await page.waitForTimeout(600); // live data and lazy tabs have no loading indicator
      for (const tab of await links("main nav a")) places.add(tab);
      const cells = await clippedCells(page);
      clipped.push(...cells.map((cell) => `${place}: ${cell}`));
      for (const theme of process.env.SCREENSHOTS && cells.length === 0 ? themes : []) {
        await inTheme(page, theme);
        await shot(page, `busy-${theme}${place.replace(cluster, "").replaceAll("/", "-")}`);
      }
    }
    assert.deepEqual(clipped, []);
    assert.ok(places.size > 35, `only ${places.size} pages were found`);

    await visit(page, "topics", "Topics");
    await page
      .getByRole("link", { name: topic, exact: true })
      .evaluate((a) => a.replaceWith(Object.assign(document.createElement("nobr"), { textContent: a.text })));
    assert.notDeepEqual(await clippedCells(page), [], "the check does not notice a clipped cell");
  });
});

const flowOf = (page, name) => page.getByRole("region", { name: `Data flow of ${name}`, exact: true });
const client = (list, id) => list.getByRole("listitem").filter({ hasText: id }).last();

test("the data flow shows every kind of client with its rate", slow, async (t) => {
  await run("console-producer", ["--topic", "deadlines"], ["one record from a short-lived producer"]);
  await withPage(t, { axe: true }, async (page) => {
    await visit(page, "data-flow?view=list", "Data flow");
    for (const [name, list, id, want] of [
      ["orders", "Producers", "shop-sdk 2.4.1", 200],
      ["orders", "Producers", "kiosk", 50],
      ["orders", "Members of billing", "billing-1", 250],
      ["orders", "Consumers", "search-indexer", 250],
      ["emails", "Members of mailers", "mailer-1", 20],
    ]) {
      const text = await client(flowOf(page, name).getByRole("list", { name: list }), id)
        .getByTitle("per second")
        .textContent();
      t.diagnostic(`${id}: ${text}, want ${want}`);
      assert.ok(Math.abs(Number(text.match(/[\d.]+/)) / want - 1) < 0.15, `${id}: ${text}, want ${want}`);
    }
    await client(flowOf(page, "orders"), "search-indexer")
      .getByText(/^lag \d/)
      .waitFor();
    await client(flowOf(page, "parked"), "idle-worker").getByTitle("per second").waitFor(); // it polls without receiving records
    await client(flowOf(page, "deadlines"), "console-producer").waitFor();
    await flowOf(page, "deadlines").getByText("No recent consumers").waitFor(); // its two followers are not consumers
    await inBothThemes(page, "data-flow");

    await page.getByLabel("Search the data flow").fill("SHOP-sdk 2.4");
    await page.getByText("1 topic", { exact: true }).waitFor();
    await page.getByRole("link", { name: "orders", exact: true }).click();
    await page.getByRole("table", { name: "Producer IDs" }).waitFor();
    await client(flowOf(page, "orders"), "kiosk").waitFor();
    await inBothThemes(page, "topic-flow");
  });
});

test("a phone shows the lag without scrolling sideways", slow, async (t) => {
  await withPage(t, { context: { viewport: { width: 360, height: 1500 } } }, async (page) => {
    const places = ["overview", "topics", "groups", `groups/${group}`, `topics/${topic}/groups`, "data-flow", "mirrors"];
    for (const [i, place] of places.entries()) {
      await visit(page, place);
      await page
        .locator("main")
        .getByText(/eu_central_1/)
        .nth(place.includes("/") ? 1 : 0)
        .waitFor();
      const lags = page.getByRole("columnheader", { name: /^Lag/ }).or(page.getByText(/^lag \d/));
      await lags.first().waitFor();
      await shot(page, `busy-phone-${i}`);
      const edge = await lags.evaluateAll((all) => Math.max(...all.map((e) => e.getBoundingClientRect().right)));
      assert.ok(edge <= 348, `${place}: the lag ends at ${edge} px`);
    }
  });
});

test("redrive is offered by the headers of a record, not by the name of its topic", slow, async (t) => {
  await withPage(t, {}, async (page) => {
    const [tab, redrive] = [page.getByRole("link", { name: "Dead letters" }), page.getByRole("button", { name: "Redrive…" })];
    for (const [name, offers] of [
      ["deadlines", 0],
      ["parked", 1],
    ]) {
      await visit(page, `topics/${name}/messages`, name);
      await page.getByRole("button", { name: /^Open partition/ }).click();
      await page.getByRole("button", { name: "Resend…" }).waitFor();
      assert.deepEqual([await tab.count(), await redrive.count()], [offers, offers], name);
    }
    await shot(page, "busy-redrive");
    await redrive.click();
    await page.getByRole("dialog").getByRole("button", { name: "Redrive", exact: true }).click();
    await page.getByRole("dialog").waitFor({ state: "detached" });
    await tab.click();
    await page.getByText("1 record, 1 redriven").waitFor();
    await shot(page, "busy-dead-letters");
  });
});

/** Runs the command of a finding in a shell and returns its output. */
async function runCommand(card) {
  const env = { ...process.env, PATH: `${dirname(process.env.BROLGA_BINARY)}:${process.env.PATH}` };
  const result = spawnSync("sh", ["-c", await card.locator("code").textContent()], { env, encoding: "utf8", timeout: 90_000 });
  return result.stdout + result.stderr;
}

test("an incident is shown as cards whose commands work", slow, async (t) => {
  await withPage(t, { axe: true, allow: /status of 50\d/ }, async (page) => {
    const card = (text) => page.getByRole("list", { name: "Findings" }).getByRole("listitem").filter({ hasText: text });
    await visit(page, "overview", "Overview");
    renameSync(process.env.STORE, `${process.env.STORE}.away`);
    writeFileSync(process.env.STORE, "");
    const store = card("The object store is unavailable on brokers 1, 2, 3.");
    await store.getByRole("link", { name: "Tiered storage" }).waitFor();
    const cause = store.getByText("not a directory");
    assert.equal(await cause.isVisible(), true);
    await store.getByText("What to do").click();
    await shot(page, "busy-store");
    assert.match(await cause.textContent(), /^Brokers \d, \d/);
    assert.match(await runCommand(store), /Broker 2: .*FAILED/);
    await visit(page, "storage", "Tiered storage");
    await page.getByText(/^Error 1, on [23] replicas/).waitFor();
    await shot(page, "busy-storage");

    process.kill(Number(process.env.BROKER_3), "SIGKILL");
    await visit(page, "data-flow?view=list", "Data flow");
    await page.getByText("The clients of broker 3 are missing (no response)").waitFor();
    await shot(page, "busy-incomplete");
    await visit(page, "overview", "Overview");
    const consequences = card("Broker 3 is down.").getByRole("group", { name: "Consequences" });
    await consequences.getByText("under-replicated").click();
    await consequences.getByRole("link", { name: "emails" }).waitFor();
    assert.equal(await card("under-replicated").count(), 1);
    assert.match(await runCommand(card("Broker 3 is down.")), /Broker 3 is down/);

    process.kill(Number(process.env.BROKER_2), "SIGKILL");
    assert.match(await runCommand(card("No quorum of controllers")), /No quorum/);
    await card("Each of brokers 2, 3").waitFor();
    await inBothThemes(page, "incident");
    await assertFits(page, "incident");
  });
});
