// Tests listing and aborting open transactions, and showing the groups that they block.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertCommand, assertAccessible, assertFits, close, inTheme, shot, themes, visit, withPage } from "./page.mjs";

after(close);

const transactions = (page) => page.getByRole("table", { name: "Transactions" }).getByRole("row");
/** A transaction is reported as blocking only after the group's limit, which is ten seconds here. */
const long = { timeout: 180_000 };

async function checkPage(t, name, place, heading, ready) {
  await withPage(t, { axe: true, context: { reducedMotion: "reduce" } }, async (page) => {
    await visit(page, place, heading);
    await ready(page);
    for (const theme of themes) {
      await inTheme(page, theme);
      await assertAccessible(page, `${name}, ${theme}`);
      await shot(page, `${name}-${theme}`);
    }
    await inTheme(page, "light");
    await assertFits(page, name);
  });
}

test("the list shows blocked groups and hanging transactions", { timeout: 180_000 }, async (t) => {
  await checkPage(t, "transactions", "transactions", "Transactions", async (page) => {
    await transactions(page).filter({ hasText: "shop" }).getByRole("link", { name: "Pizza" }).waitFor(long);
    await transactions(page).filter({ hasText: "lost" }).getByText("hanging").waitFor(long);
  });
});

test("topic and group pages name the blocking transaction", { timeout: 180_000 }, async (t) => {
  const shop = /blocked (on .* )?by transaction shop of producer \d+/;
  await checkPage(t, "blocked-partitions", "topics/orders/partitions", "orders", (page) => page.getByText(shop).first().waitFor(long));
  await withPage(t, {}, async (page) => {
    await visit(page, "groups/Pizza", "Pizza");
    await page.getByText(shop).first().waitFor(long);
    await shot(page, "blocked-group");
    await page.getByRole("link", { name: "View transaction" }).first().click();
    await page.getByRole("heading", { level: 1, name: "shop" }).waitFor();
  });
});

test("open and hanging transactions can be aborted after confirmation", { timeout: 180_000 }, async (t) => {
  await checkPage(t, "transaction", "transactions?q=shop", "Transactions", async (page) => {
    await page.getByRole("link", { name: "shop" }).click();
    await page.getByRole("link", { name: "Pizza" }).first().waitFor(long);
  });
  await withPage(t, {}, async (page) => {
    await visit(page, "transactions", "Transactions");
    for (const [name, command, effect] of [
      ["shop", "forceTerminateTransaction --transactionalId shop", "will be fenced"],
      ["lost", "abort --topic ledger --partition 0 --start-offset 1", "is hanging"],
    ]) {
      await page.getByRole("button", { name: `Abort ${name}` }).click(long);
      const dialog = page.getByRole("dialog");
      await dialog.getByText(effect).waitFor();
      await assertCommand(dialog, command);
      await shot(page, `abort-${name}`);
      await dialog.getByRole("button", { name: "Abort", exact: true }).click();
      await dialog.waitFor({ state: "detached" });
    }
    await page.getByRole("heading", { name: "No open transactions" }).waitFor();
    await shot(page, "no-transactions");
    await page.getByLabel("All transactional IDs").check();
    await transactions(page).filter({ hasText: "shop" }).waitFor();
    assert.equal(await page.getByRole("button", { name: /^Abort/ }).count(), 0);
  });
});
