// Tests the Jobs tab of an ordered queue in which two customers are stuck. One of the keys looks like markup.
import assert from "node:assert/strict";
import { once } from "node:events";
import { after, test } from "node:test";
import { assertAccessible, assertFits, close, shot, visit, withPage } from "./page.mjs";
import { offered } from "./tool.mjs";

after(close);

test("a stuck customer is found from the overview, and jobs are skipped and retried", { timeout: 180_000 }, async (t) => {
  await withPage(t, { axe: true }, async (page) => {
    const urls = [];
    page.on("request", (request) => urls.push(request.url()));
    const dialog = page.getByRole("dialog");
    const confirm = async (action, preview) => {
      await dialog.getByText(preview).waitFor();
      const response = page.waitForResponse((r) => r.url().endsWith(`/jobs/${action.toLowerCase()}`));
      await dialog.getByRole("button", { name: action, exact: true }).click();
      return (await response).json();
    };

    await visit(page, "groups", "Consumer groups");
    await page.getByRole("table", { name: "Consumer groups" }).getByText("failing").waitFor({ timeout: 60_000 });
    await visit(page, "groups/workers?limit=1", "workers");
    await dialog.getByRole("textbox").fill("5s");
    await dialog.locator("[type=submit]").click();
    await dialog.waitFor({ state: "hidden" });

    await visit(page, "overview", "Overview");
    await page.getByRole("link", { name: "View jobs of workers" }).click({ timeout: 60_000 });
    const worst = page.getByRole("table", { name: "Keys that hold up the most jobs" }).getByRole("row").nth(1);
    await worst.getByText("<b>acme</b>").waitFor();
    await worst.getByText(/500/).waitFor();
    await assertAccessible(page, "jobs");
    await shot(page, "jobs");
    await worst.getByRole("link", { name: "jobs-0, offset 0" }).click();
    await page.getByRole("complementary", { name: "Record" }).getByText("malformed").waitFor();
    await page.getByRole("button", { name: "Close record" }).click();

    await worst.getByRole("button", { name: "Skip all…" }).click();
    const skipped = await confirm("Skip", "3 jobs will be skipped");
    assert.equal(skipped.changed, 3);

    await page.getByLabel("Find jobs by key").fill("globex");
    await page.keyboard.press("Enter");
    const found = page.getByRole("table", { name: "Jobs with this key" });
    await found.getByText("blocked").waitFor();
    await found.getByRole("button", { name: "Retry…" }).click();
    const retried = await confirm("Retry", "1 job will be retried");
    await page.getByText("No job is failing or running.").waitFor();
    await page.getByText("No job waits for another with its key.").waitFor();
    await assertFits(page, "jobs");

    for (const { command } of [skipped, retried]) assert.deepEqual(await once(offered(command), "close"), [0, null], command);
    await page.getByRole("link", { name: "dlq.workers" }).click();
    await page.getByText("3 records, 0 redriven").waitFor();
    const events = await page.request.get(page.url().replace(/\/clusters\/([^/]+).*/, "/api/v1/clusters/$1/events"));
    assert.match(await events.text(), /3 jobs were skipped/);
    assert.doesNotMatch([await events.text(), ...urls].join("\n"), /acme|globex/);
  });
});
