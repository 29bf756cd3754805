// Tests the Kafka Connect page: stack traces and restarts.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertAccessible, assertCommand, assertFits, close, inTheme, shot, themes, visit, withPage } from "./page.mjs";

after(close);

test("a failed task shows its stack trace and can be restarted", { timeout: 180_000 }, async (t) => {
  await withPage(t, { axe: true }, async (page) => {
    await visit(page, "overview", "Overview");
    await page.getByRole("navigation").getByRole("link", { name: "Connect", exact: true }).click();
    const table = page.getByRole("table", { name: "Connectors of warehouse" });
    await table.getByText("1 failed").waitFor();
    for (const theme of themes) {
      await inTheme(page, theme);
      await assertAccessible(page, `connectors, ${theme}`);
      await shot(page, `connectors-${theme}`);
    }
    await table.getByRole("button", { name: "orders/sink" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByText("Tolerance exceeded in error handler").waitFor();
    await dialog.getByRole("row", { name: "connection.password hidden" }).waitFor();
    assert.doesNotMatch(await page.content(), /geheim|secret/);
    for (const theme of themes) {
      await inTheme(page, theme);
      await assertAccessible(page, `connector, ${theme}`);
      await shot(page, `connector-${theme}`);
    }
    await page.keyboard.press("Escape");
    await table.getByRole("button", { name: "Actions" }).click();
    await page.getByRole("menuitem", { name: "Restart failed tasks…" }).click();
    await assertCommand(
      dialog,
      `curl -X POST -u etl '${process.env.CONNECT_URL}/connectors/orders%2Fsink/restart?includeTasks=true&onlyFailed=true'`,
    );
    await dialog.getByRole("button", { name: "Restart", exact: true }).click();
    await table.getByText("1 of 1 task running").waitFor();
    await inTheme(page, "light");
    await assertFits(page, "connectors");
  });
});
