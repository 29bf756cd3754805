// Tests the Quotas page. The tests depend on each other's quotas.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertAccessible, assertCommand, assertFits, base, close, inTheme, shot, themes, withPage } from "./page.mjs";

after(close);

async function open(page, user) {
  page.setDefaultTimeout(30_000);
  await page.goto(`${base}/clusters/brolga/quotas`);
  await page.getByLabel("User", { exact: true }).fill(user);
  await page.getByLabel("Password", { exact: true }).fill("pw");
  await page.getByRole("button", { name: "Log in" }).click();
  await page.getByRole("heading", { level: 1, name: "Quotas" }).waitFor();
}

const row = (page, table, text) => page.getByRole("table", { name: table, exact: true }).getByRole("row").filter({ hasText: text });

async function submit(dialog, action) {
  await dialog.getByRole("button", { name: action, exact: true }).click();
  await dialog.waitFor({ state: "hidden" });
}

test("a new quota throttles a client", { timeout: 120_000 }, async (t) => {
  await withPage(t, { axe: true, context: { reducedMotion: "reduce" } }, async (page) => {
    await open(page, "root");
    await page.getByText("No client quotas are set").waitFor();
    await page.getByRole("button", { name: "Add quota…" }).click();
    const dialog = page.getByRole("dialog", { name: "Add quota" });
    await dialog.getByLabel("Applies to").selectOption("User and client ID");
    await dialog.getByLabel("Client ID", { exact: true }).fill("importer");
    await dialog.getByLabel("Produce rate").fill("fast");
    await dialog.getByText("Enter a positive number.").waitFor();
    await dialog.getByLabel("Produce rate").fill("1.5");
    await dialog.getByText("producer_byte_rate cannot be a fractional value.").waitFor();
    await dialog.getByLabel("Produce rate").fill("2 KiB");
    await dialog.getByLabel("Request time").fill("50");
    await assertCommand(dialog, /--entity-default --entity-type clients --entity-name importer.*producer_byte_rate=2048/s);
    await assertAccessible(page, "dialog");
    await submit(dialog, "Save");
    await row(page, "Quotas", "default user, client ID importer").getByText("50%").waitFor();
    await row(page, "Quota usage", "Produce rate")
      .filter({ hasText: "user ANONYMOUS, client ID importer" })
      .getByText("Throttled")
      .waitFor();
    await row(page, "Quota usage", "Request time").getByText("Within quota").waitFor();
    for (const theme of themes) {
      await inTheme(page, theme);
      await assertAccessible(page, theme);
      await shot(page, `quotas-${theme}`);
    }
    await assertFits(page, "quotas");
  });
});

test("viewing needs DESCRIBE_CONFIGS and editing needs ALTER_CONFIGS", { timeout: 120_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await open(page, "ada");
    await row(page, "Quota usage", "Produce rate").waitFor();
    await page.getByRole("button", { name: /^Edit quotas/, disabled: true }).waitFor();
    assert.equal(await page.getByRole("button", { name: "Add quota…" }).getAttribute("title"), "You need ALTER_CONFIGS on the cluster.");
  });
  await withPage(t, {}, async (page) => {
    await open(page, "bob");
    await page.getByText(/DESCRIBE_CONFIGS on the cluster/).waitFor();
    const usage = await page.evaluate(async (url) => (await fetch(url)).status, `${base}/api/v1/clusters/brolga/quotas/usage`);
    assert.equal(usage, 403);
  });
});

test("quotas are edited and deleted", { timeout: 120_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await open(page, "root");
    await page.getByRole("button", { name: /^Edit quotas/ }).click();
    const dialog = page.getByRole("dialog");
    assert.equal(await dialog.getByLabel("Produce rate").inputValue(), "2 KiB");
    await dialog.getByLabel("Produce rate").fill("");
    await dialog.getByLabel("Mutation rate").fill("0.5");
    await dialog.getByLabel("I accept this risk").check();
    await submit(dialog, "Save");
    await row(page, "Quotas", "importer").getByText("0.5/s").waitFor();
    await row(page, "Quota usage", "Produce rate").waitFor({ state: "hidden" });
    await page.getByRole("button", { name: /^Delete quotas/ }).click();
    await submit(dialog, "Delete");
    await page.getByText("No client quotas are set").waitFor();
  });
});
