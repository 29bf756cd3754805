// Tests previewing, validating and undoing changes.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertCommand, close, visit, withPage } from "./page.mjs";

after(close);

const offsets = (page) =>
  page.locator('[role=table][aria-label="Offsets by partition"] [role=row][aria-rowindex]:not([aria-rowindex="1"])');
const committed = (page) =>
  offsets(page).evaluateAll((rows) =>
    rows
      .map((r) =>
        [...r.querySelectorAll("[role=cell]")]
          .slice(1, 3)
          .map((c) => c.textContent)
          .join(":"),
      )
      .sort(),
  );

test("an offset reset is previewed, applied and undone", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "groups/Pizza", "Pizza");
    await offsets(page).first().waitFor();
    const before = await committed(page);
    assert.ok(before.length > 0);
    await page.getByRole("button", { name: "Reset offsets…" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByText("50 records will be consumed again and 0 will be skipped.").waitFor();
    await assertCommand(dialog, /brolga group reset-offsets .*--to-earliest/);
    await dialog.getByRole("button", { name: "Reset", exact: true }).click();
    await page.getByRole("button", { name: "Undo reset…" }).click();
    await dialog.getByRole("button", { name: "Undo", exact: true }).click();
    await page.getByRole("button", { name: "Undo reset…" }).waitFor({ state: "detached" });
    for (const end = Date.now() + 20_000; Date.now() < end && String(await committed(page)) !== String(before); )
      await page.waitForTimeout(200);
    assert.deepEqual(await committed(page), before);
  });
});

test("a validation error is shown on its field", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "topics/orders/config", "orders");
    await page.getByRole("button", { name: "Change retention.ms" }).click();
    const value = page.getByRole("dialog").getByLabel("Value", { exact: true });
    await value.fill("a week");
    await page.locator("dialog [aria-invalid=true]").waitFor();
    await value.fill("604800001");
    await page.locator("dialog [aria-invalid=true]").waitFor({ state: "detached" });
    await assertCommand(page.getByRole("dialog"), /brolga topic alter .*retention\.ms=604800001/);
    await value.fill("8 days");
    await assertCommand(page.getByRole("dialog"), /brolga topic alter .*retention\.ms=691200000/);
    await page.getByRole("button", { name: "Set", exact: true }).click();
    const first = page.getByRole("table", { name: "Configs" }).getByRole("row").nth(2); // the first row under "Overrides"
    await first.getByText("8 days").waitFor();
    await first.getByText("retention.ms", { exact: true }).waitFor();
  });
});

test("a shorter retention is saved only after its risk has been accepted", { timeout: 180_000 }, async (t) => {
  await withPage(t, { axe: true }, async (page) => {
    await visit(page, "topics/orders/config", "orders");
    const saves = [];
    page.on("request", (r) => r.method() === "PATCH" && !r.url().includes("dryRun") && saves.push(r.url()));
    await page.getByRole("button", { name: "Change retention.bytes" }).click();
    const dialog = page.getByRole("dialog");
    const value = dialog.getByLabel("Value", { exact: true });
    await value.fill("100 GiB");
    await value.press("Enter"); // before the form's own dry run
    await dialog.getByText("Lowering retention.bytes can discard existing records.").waitFor();
    const set = dialog.getByRole("button", { name: "Set", exact: true });
    assert.ok(await set.isDisabled());
    assert.deepEqual(saves, []);
    await dialog.getByLabel("I accept this risk").check();
    await set.click();
    await page.getByRole("table", { name: "Configs" }).getByText("100 GiB").waitFor();
    await page.getByRole("button", { name: "Change retention.bytes" }).click();
    await value.fill("-1");
    await set.click(); // raising a limit needs no confirmation
    await dialog.waitFor({ state: "detached" });
  });
});
