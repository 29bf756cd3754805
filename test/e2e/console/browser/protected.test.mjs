// Tests that the console shows a topic's deletion protection, and names it before a deletion is confirmed.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertAccessible, close, shot, visit, withPage } from "./page.mjs";

after(close);

const reason = /protected by deletion.protection.enable=true/;

test("a protected topic is marked, and cannot be deleted or purged", { timeout: 120_000 }, async (t) => {
  await withPage(t, { axe: true }, async (page) => {
    const dialog = page.getByRole("dialog");
    await visit(page, "topics", "Topics");
    await page.getByRole("checkbox", { name: /orders/ }).check();
    for (const action of ["Purge", "Delete"]) {
      await page.getByRole("group", { name: "Selected topics" }).getByRole("button", { name: action }).click();
      await dialog.getByText(reason).waitFor();
      await shot(page, `protected-bulk-${action}`);
      await dialog.getByRole("button", { name: "Cancel" }).click();
    }

    await visit(page, "topics/orders/messages", "orders");
    await page.getByRole("link", { name: "protected from deletion" }).click();
    await page.getByRole("button", { name: "Change deletion.protection.enable" }).waitFor();
    await assertAccessible(page, "a protected topic");
    await shot(page, "protected-topic");

    await page.getByRole("button", { name: "More" }).click();
    await page.getByRole("menuitem", { name: "Delete topic…" }).click();
    await dialog.getByText(reason).waitFor();
    await dialog.getByLabel("Type orders to confirm").fill("orders");
    assert.equal(await dialog.getByRole("button", { name: "Delete", exact: true }).isDisabled(), true);
    await dialog.getByRole("button", { name: "Cancel" }).click();

    const mark = page.getByRole("link", { name: "protected from deletion" });
    for (const [item, action, state] of [
      ["Remove protection…", "Remove", "detached"],
      ["Protect from deletion…", "Protect", "visible"],
    ]) {
      await page.getByRole("button", { name: "More" }).click();
      await page.getByRole("menuitem", { name: item }).click();
      await dialog.getByRole("button", { name: action, exact: true }).click();
      await mark.waitFor({ state });
    }
  });
});
