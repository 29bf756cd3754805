// Tests the Balancing page against a lab of three brokers.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertAccessible, assertCommand, assertFits, assertInSidebar, close, shot, visit, withPage } from "./page.mjs";
import { run } from "./tool.mjs";

after(close);

const row = (page, broker) =>
  page
    .getByRole("table", { name: "Brokers", exact: true })
    .getByRole("row")
    .filter({ hasText: `Broker ${broker}` });

async function confirm(page, name) {
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("button", { name, exact: true }).click();
  await dialog.waitFor({ state: "detached" });
}

test("a rebalance shows its plan and progress, and can be canceled and throttled", { timeout: 240_000 }, async (t) => {
  await run("topics", ["--create", "--topic", "skewed", "--replica-assignment", "1:2,2:1,1:2,2:1,1:2,2:1"]);
  const records = Array.from({ length: 1200 }, (_, i) => `${i}\t${"x".repeat(10_000)}`);
  await run("console-producer", ["--topic", "skewed", "--property", "parse.key=true"], records);
  await withPage(t, { axe: true }, async (page) => {
    await visit(page, "balancing", "Balancing");
    const dialog = page.getByRole("dialog");
    const start = async () => {
      await page.getByRole("button", { name: "Rebalance…" }).click();
      await dialog.getByLabel("Throttle (MiB/s)").fill("0.01");
      await dialog.getByText(/Copy \d replicas .* at up to 10.2 KiB\/s/).waitFor();
    };
    await start();
    await assertCommand(dialog, /brolga cluster rebalance .*--throttle 10486/);
    await assertAccessible(page, "plan");
    await shot(page, "balancing-plan");
    await confirm(page, "Rebalance");
    await page.getByRole("table", { name: "Moves in progress" }).waitFor();
    await page.getByText(/^about \d+ min/).waitFor();
    assert.equal(await page.getByRole("button", { name: "Rebalance…" }).isDisabled(), true);
    await assertAccessible(page, "progress");
    await shot(page, "balancing-progress");
    await page.getByRole("button", { name: "Cancel operation…" }).click();
    await confirm(page, "Cancel operation");
    await page.getByRole("heading", { name: "Last operation" }).waitFor();

    await start();
    await confirm(page, "Rebalance");
    await page.getByRole("button", { name: "Change throttle…" }).click();
    await dialog.getByLabel("Throttle (MiB/s)").fill("100");
    await confirm(page, "Change");
    await page.getByText(/The rebalance completed/).waitFor();
    assert.match(await run("cluster", ["status"]), /^3 .* in service +4 /m);
    await assertFits(page, "balancing");
  });
});

test("maintenance starts and ends, and an impossible decommission is explained", { timeout: 240_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "balancing", "Balancing");
    await row(page, 2).getByRole("button", { name: "Start maintenance…" }).click();
    await confirm(page, "Start maintenance");
    await row(page, 2).getByRole("button", { name: "End maintenance…" }).waitFor();
    assert.match(await run("cluster", ["status"]), /^2 .* maintenance +\d+ +0$/m);
    await row(page, 2).getByRole("button", { name: "End maintenance…" }).click();
    await confirm(page, "End maintenance");
    await row(page, 2).getByText("in service").waitFor();

    await row(page, 3).getByRole("button", { name: "Decommission…" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByText(/static controller quorum/).waitFor();
    assert.equal(await dialog.getByRole("button", { name: "Decommission", exact: true }).isDisabled(), true);
  });
});

test("the sidebar lists the page of a cluster with a balancing operation", { timeout: 180_000 }, (t) =>
  withPage(t, {}, (page) => assertInSidebar(page, "Balancing")),
);
