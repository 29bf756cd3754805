// Tests the Client metrics page.
import { after, test } from "node:test";
import { assertAccessible, assertFits, close, inTheme, shot, themes, visit, withPage } from "./page.mjs";

after(close);

const rows = (place, name) => place.getByRole("table", { name, exact: true }).getByRole("row");

test("the page shows the metrics of a client", { timeout: 180_000 }, async (t) => {
  await withPage(t, { axe: true, context: { reducedMotion: "reduce" } }, async (page) => {
    await visit(page, "client-metrics", "Client metrics");
    const series = rows(page, "Clients")
      .filter({ hasText: "billing" })
      .getByRole("button", { name: /^[1-9]\d* series/ });
    await series.waitFor({ timeout: 120_000 });
    for (const theme of themes) {
      await inTheme(page, theme);
      await assertAccessible(page, `client metrics, ${theme}`);
      await shot(page, `client-metrics-${theme}`);
    }
    await inTheme(page, "light");
    await series.click();
    const dialog = page.getByRole("dialog", { name: "Metrics of billing" });
    await dialog.getByLabel("Search metrics").fill("assigned");
    await rows(dialog, "Metrics")
      .filter({ hasText: /consumer\.coordinator\.assigned\.partitions.*group_id=invoices.*3$/ })
      .waitFor({ timeout: 60_000 });
    await dialog.getByLabel("Search metrics").fill("");
    await assertAccessible(page, "metrics of a client");
    await shot(page, "client-metrics-series");
    await page.keyboard.press("Escape");
    await page.getByLabel("Search clients").fill("nobody");
    await page.getByText("No clients match the search.").waitFor();
    await assertFits(page, "client metrics");
  });
});

test("a subscription can be created, edited and deleted", async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "client-metrics", "Client metrics");
    const dialog = page.getByRole("dialog");
    const row = rows(page, "Subscriptions").filter({ hasText: "producers" });
    await page.getByRole("button", { name: "Create subscription" }).click();
    await dialog.getByLabel("Name").fill("producers");
    await dialog.getByLabel("Metrics", { exact: true }).fill("org.apache.kafka.producer.");
    await dialog.getByLabel("Clients").fill("client_id=shop-.*");
    await dialog.getByRole("button", { name: "Create", exact: true }).click();
    await row.getByText("client_id=shop-.*").waitFor();

    await row.getByRole("button", { name: "Edit producers" }).click();
    await dialog.getByLabel("Clients").fill("");
    await dialog.getByRole("button", { name: "Save" }).click();
    await row.getByText("all", { exact: true }).waitFor();

    await row.getByRole("button", { name: "Delete producers" }).click();
    await dialog.getByRole("button", { name: "Delete", exact: true }).click();
    await row.waitFor({ state: "detached" });
  });
});
