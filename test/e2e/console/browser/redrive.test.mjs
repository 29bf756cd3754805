// Tests listing and redriving dead letters.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertAccessible, assertFits, close, inTheme, shot, themes, visit, withPage } from "./page.mjs";
import { run } from "./tool.mjs";

after(close);

/** Returns the redriven records as partition, headers, key and value. */
const returned = async (n) =>
  (
    await run("console-consumer", [
      "--topic",
      "payments",
      "--from-beginning",
      "--max-messages",
      String(n),
      "--property",
      "print.partition=true",
      "--property",
      "print.headers=true",
      "--property",
      "print.key=true",
    ])
  )
    .split("\n")
    .filter((l) => l.startsWith("Partition"))
    .sort();

test("dead letters are redriven individually and in bulk, without duplicates", { timeout: 180_000 }, async (t) => {
  await withPage(t, { axe: true }, async (page) => {
    await visit(page, "topics/payments-dlt/messages", "payments-dlt");
    const value = page.getByRole("cell").filter({ hasText: "dead letter" }).getByText("value-3");
    assert.equal(await value.evaluate((e) => getComputedStyle(e).textDecorationLine), "none");
    await page.getByRole("link", { name: "Dead letters" }).click();
    const rows = page.getByRole("table", { name: "Dead letters" }).getByRole("row");
    await rows.filter({ hasText: "IllegalStateException: no such account 3" }).waitFor();
    for (const theme of themes) {
      await inTheme(page, theme);
      await assertAccessible(page, `dead letters, ${theme}`);
      await shot(page, `dead-letters-${theme}`);
    }
    const dialog = page.getByRole("dialog");
    await rows.filter({ hasText: "no such account 3" }).getByRole("button").click();
    await dialog.getByText("at com.example.Payments").waitFor();
    await shot(page, "dead-letter");
    await dialog.getByRole("button", { name: "Redrive…" }).click();
    await dialog.getByText("1 record will be redriven with the original key, value and headers to payments (1).").waitFor();
    await dialog.getByRole("button", { name: "Redrive", exact: true }).click();
    await rows.filter({ hasText: "no such account 3" }).getByText("redriven").waitFor();
    assert.deepEqual(await returned(1), ["Partition:1\ttrace:t-3\tkey-3\tvalue-3"]);

    await page.getByRole("button", { name: "Redrive all…" }).click();
    await dialog.getByText("5 records will be redriven").waitFor();
    await dialog.getByText("1 record was already redriven.").waitFor();
    for (const theme of themes) {
      await inTheme(page, theme);
      await assertAccessible(page, `send back, ${theme}`);
      await shot(page, `send-back-${theme}`);
    }
    await dialog.getByRole("button", { name: "Redrive", exact: true }).click();
    await page.getByText("6 records, 6 redriven").waitFor();
    assert.deepEqual(
      await returned(6),
      Array.from({ length: 6 }, (_, i) => `Partition:${i % 2}\ttrace:t-${i}\tkey-${i}\tvalue-${i}`).sort(),
    );

    await page.getByRole("button", { name: "Redrive all…" }).click();
    await dialog.getByText("6 records were already redriven.").waitFor();
    assert.equal(await dialog.getByRole("button", { name: "Redrive", exact: true }).isDisabled(), true);
    await page.keyboard.press("Escape");
    await inTheme(page, "light");
    await assertFits(page, "dead-letters");
  });
});
