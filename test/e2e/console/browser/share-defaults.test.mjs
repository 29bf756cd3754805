// Tests a share group with the default settings, whose three records have run out of attempts.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertAccessible, assertFits, close, settled, shot, visit, withPage } from "./page.mjs";
import { run } from "./tool.mjs";

after(close);

/** Returns the keys of the first records of a topic. */
async function keysOf(topic, n) {
  const properties = ["--property", "print.key=true", "--property", "print.value=false"];
  const lines = await run("console-consumer", ["--topic", topic, "--from-beginning", "--max-messages", String(n), ...properties]);
  return lines.split("\n").filter((line) => /^(first|second|third)$/.test(line));
}

test("letters that are ticked from top to bottom are redriven in their own order", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "groups/workers", "workers");
    await page.getByRole("link", { name: "Dead letters in dlq.workers" }).waitFor();
    await visit(page, "overview", "Overview");
    const cardLink = page.getByRole("link", { name: "View letters in dlq.workers" });
    await cardLink.click();
    await page.getByText("3 records, 0 redriven").waitFor();
    const letters = await keysOf("dlq.workers", 3);
    const table = page.getByRole("table", { name: "Dead letters" });
    await table.getByText("Last attempt: released by the member.").nth(2).waitFor();
    await shot(page, "automatic-dead-letters");

    for (const box of await table.getByRole("checkbox").all()) await box.check();
    await page.getByRole("button", { name: "Redrive 3…" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Redrive", exact: true }).click();
    await page.getByText("3 records, 3 redriven").waitFor();
    assert.deepEqual((await keysOf("jobs", 6)).slice(3), letters);

    await visit(page, "overview", "Overview");
    await settled(page);
    await cardLink.waitFor({ state: "hidden" });
    assert.match(await run("doctor", []).catch(String), /Healthy: /); // its recommendations can make it fail
  });
});

test("the data flow attributes the automatic topic to its group", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "groups/workers", "workers");
    const [cluster] = new URL(page.url()).pathname.split("/").slice(-3);
    const response = await page.request.get(new URL(`/api/v1/clusters/${cluster}/data-flow?graph=true`, page.url()).href);
    const writers = (await response.json()).links.filter((link) => link.topic === "dlq.workers" && link.writes);
    assert.deepEqual(
      writers.map((link) => link.application),
      ["workers"],
    );
  });
});

test("the form shows and changes the settings, and says which have no effect", { timeout: 180_000 }, async (t) => {
  await withPage(t, { axe: true }, async (page) => {
    const fact = (name, value) => page.locator("dl > div").filter({ hasText: new RegExp(`^${name}${value}`) });
    await visit(page, "groups/workers", "workers");
    await fact("Retry backoff", "1 second, up to 1 minute").waitFor();
    await fact("Dead-letter topic", "dlq.workers automatic").waitFor();
    await shot(page, "share-defaults");

    await page.getByRole("button", { name: "Settings…" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Attempts").fill("20");
    await dialog.getByText("raise group.share.max.delivery.count.limit").waitFor();
    await dialog.getByLabel("Attempts").fill("");
    await dialog.getByLabel("Retry backoff").fill("5 seconds");
    await dialog.getByLabel("Maximum backoff").fill("2s");
    await dialog.getByText("share.retry.backoff.max.ms has no effect").waitFor();
    await assertAccessible(page, "share group settings");
    await shot(page, "share-settings");

    await dialog.getByLabel("Maximum backoff").fill("2 minutes");
    await dialog.getByLabel("Order").selectOption("key");
    await dialog.getByLabel("Lock duration").fill("45s");
    await dialog.getByLabel("Dead-letter topic").fill("dlq.jobs");
    await dialog.getByText("Topic dlq.jobs will be created.").waitFor();
    await dialog.getByRole("button", { name: "Save" }).click();
    await fact("Order", "by key").waitFor();
    await fact("Attempts", "5").waitFor();
    await fact("Retry backoff", "5 seconds, up to 2 minutes").waitFor();
    await fact("Lock duration", "45 seconds").waitFor();
    await page.getByRole("link", { name: "Dead letters in dlq.jobs" }).waitFor();
    assert.match(await run("configs", ["--describe", "--topic", "dlq.jobs"]), /retention\.ms=1209600000/);
    await assertFits(page, "share-defaults");
  });
});
