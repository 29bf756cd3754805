// Tests the page of a share group: acquired, released and archived records, and dead letters.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertAccessible, assertFits, clippedCells, close, inTheme, shot, themes, visit, withPage } from "./page.mjs";
import { run } from "./tool.mjs";

after(close);

test("a share group shows its record states, and its dead letters can be redriven", { timeout: 180_000 }, async (t) => {
  await withPage(t, { axe: true }, async (page) => {
    await visit(page, "groups/workers", "workers");
    const queue = page.getByRole("table", { name: "Queue by partition" });
    // Topic, partition, start offset, end offset, ready, in flight, waiting, blocked, released, dead-lettered, dropped.
    const row = new RegExp(["jobs", "0", "2", "7", process.env.STATES, "1", process.env.ARCHIVED].join("\\s*"));
    await queue.getByRole("row").filter({ hasText: row }).waitFor();
    const viewport = page.viewportSize();
    await page.setViewportSize({ width: 1280, height: 800 });
    assert.deepEqual(await clippedCells(page), []);
    assert.equal(await queue.evaluate((table) => table.parentElement.scrollWidth - table.parentElement.clientWidth), 0);
    await page.setViewportSize(viewport);
    for (const theme of themes) {
      await inTheme(page, theme);
      await assertAccessible(page, `share group, ${theme}`);
      await shot(page, `share-group-${theme}`);
    }
    await page.getByRole("link", { name: "Dead letters in dlq.jobs" }).click();
    await page.getByText("2 records, 0 redriven").waitFor();
    await page.getByRole("button", { name: "Redrive all…" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Redrive", exact: true }).click();
    await page.getByText("2 records, 2 redriven").waitFor();
    const jobs = await run("console-consumer", [
      "--topic",
      "jobs",
      "--from-beginning",
      "--max-messages",
      "9",
      "--property",
      "print.key=true",
    ]);
    assert.deepEqual(
      jobs
        .split("\n")
        .filter((l) => l.startsWith("key-"))
        .slice(7)
        .sort(),
      ["key-1\tjob-1", "key-5\tjob-5"],
    );
    await inTheme(page, "light");
    await page.goBack();
    await queue.waitFor();
    await assertFits(page, "share-group");
    assert.equal(await page.getByText("cannot be stored").count(), 0);
    await run("configs", ["--alter", "--group", "workers", "--add-config", "errors.deadletterqueue.topic.name=jobs-dlq"]);
    await page.getByText('Dead letters cannot be stored in topic jobs-dlq, because its name does not start with "dlq."').waitFor();
  });
});
