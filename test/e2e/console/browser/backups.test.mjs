// Tests the Backups page against a broker with a directory store.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertAccessible, assertCommand, assertFits, close, shot, visit, withPage } from "./page.mjs";
import { run } from "./tool.mjs";

after(close);

const consume = (n, ...more) => run("console-consumer", ["--topic", "orders", "--from-beginning", "--max-messages", String(n), ...more]);

test("a deleted topic is restored with its records and offsets", { timeout: 240_000 }, async (t) => {
  await run("topics", ["--create", "--topic", "orders", "--partitions", "1"]);
  await run("console-producer", ["--topic", "orders"], ["first", "second", "third"]);
  await consume(2, "--group", "shop");
  await withPage(t, { axe: true }, async (page) => {
    const dialog = page.getByRole("dialog");
    const click = (place, name) => place.getByRole("button", { name, exact: true }).click();
    await visit(page, "backups", "Backups");
    await page.getByText("The cluster has no backups yet.").waitFor();
    await click(page, "Back up now…");
    await dialog.getByLabel("Name").fill("before");
    await assertCommand(dialog, /brolga backup create before/);
    await click(dialog, "Back up");
    const backup = page.getByRole("table", { name: "Backups" }).getByRole("row", { name: /before.*complete/ });
    await page.getByText("No complete backup has a topic that was deleted.").waitFor();

    await click(backup, "Show topics");
    await click(page.getByRole("table", { name: "Topics in backup before" }), "Restore orders");
    await dialog.getByLabel("Name of the new topic").fill("orders");
    await dialog.getByText("a restore never overwrites a topic").waitFor();
    await click(dialog, "Cancel");

    await visit(page, "topics/orders/config", "orders");
    await page.getByRole("button", { name: "More" }).click();
    await page.getByRole("menuitem", { name: "Delete topic…" }).click();
    await page.getByLabel("Type orders to confirm").fill("orders");
    await click(dialog, "Delete");
    await page.getByRole("heading", { level: 1, name: "Topics" }).waitFor();

    await visit(page, "backups", "Backups");
    await click(page.getByRole("table", { name: "Deleted topics" }), "Restore orders");
    await dialog.getByLabel("Also restore the committed offsets").check();
    await assertCommand(dialog, /brolga restore topic .*--with-offsets orders/);
    await dialog.getByText(/needed, .* available/).waitFor();
    await assertAccessible(page, "restore dialog");
    await shot(page, "backups-restore");
    await click(dialog, "Restore");
    await page.getByText("Retention is suspended for 1 restored topic.").first().waitFor();
    await dialog.waitFor({ state: "detached" });
    assert.match(await consume(3), /first\nsecond\nthird\n/);
    assert.match(await consume(1, "--group", "shop"), /^third$/m);
    await assertAccessible(page, "backups");
    await shot(page, "backups");

    await click(page, "Finish restore…");
    await dialog.getByText(/No records are due for deletion|Topic orders/).waitFor();
    await click(dialog, "Resume retention");
    await page.getByRole("heading", { name: "Restore", exact: true }).waitFor({ state: "detached" });
    await assertFits(page, "backups");
  });
});
