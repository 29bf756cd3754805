// A share group as a queue: what is locked, came back and was given up, and its dead letters.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertAccessible, assertFits, close, inTheme, shot, themes, visit, withPage } from "./page.mjs";
import { run } from "./tool.mjs";

after(close);

test("a queue says what is in flight, and what it gave up goes back", { timeout: 180_000 }, async (t) => {
  await withPage(t, { axe: true }, async (page) => {
    await visit(page, "groups/workers", "workers");
    const queue = page.getByRole("table", { name: "Queue by partition" });
    // Topic, partition, start and end, locked, came back, given up.
    const row = new RegExp(["jobs", "0", "2", "7", process.env.LOCKED, "1", "1"].join("\\s*"));
    await queue.getByRole("row").filter({ hasText: row }).waitFor();
    for (const theme of themes) {
      await inTheme(page, theme);
      await assertAccessible(page, `share group, ${theme}`);
      await shot(page, `share-group-${theme}`);
    }
    await page.getByRole("link", { name: "Dead letters in dlq.jobs" }).click();
    await page.getByText("2 records, 0 sent back").waitFor();
    await page.getByRole("button", { name: "Send all back…" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Send back", exact: true }).click();
    await page.getByText("2 records, 2 sent back").waitFor();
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
  });
});
