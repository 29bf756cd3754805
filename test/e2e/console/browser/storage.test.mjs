// Tests the Tiered storage page against a broker with a directory store.
import { renameSync, writeFileSync } from "node:fs";
import { after, test } from "node:test";
import { assertAccessible, assertInSidebar, close, shot, visit, withPage } from "./page.mjs";
import { run } from "./tool.mjs";

after(close);

const produce = () =>
  run(
    "console-producer",
    ["--topic", "events"],
    Array.from({ length: 400 }, () => "x".repeat(10_000)),
  );

test("the page shows sizes, upload lag and an outage", { timeout: 180_000 }, async (t) => {
  await withPage(t, { axe: true }, async (page) => {
    await visit(page, "storage", "Tiered storage");
    await page.getByText("No topic is tiered.").waitFor();
    const configs = ["remote.storage.enable=true", "segment.bytes=1048576", "local.retention.bytes=1"];
    await run("topics", ["--create", "--topic", "events", ...configs.flatMap((c) => ["--config", c])]);
    await produce();
    const row = page.getByRole("table", { name: "Tiered topics" }).getByRole("row").filter({ hasText: "events" });
    await row.filter({ hasText: /[23](\.\d+)? MiB\s*none/ }).waitFor();
    await assertAccessible(page, "tiered storage");

    renameSync(process.env.STORE, `${process.env.STORE}.away`);
    writeFileSync(process.env.STORE, "");
    await produce();
    await row.filter({ hasText: /MiB, / }).waitFor();
    await page
      .getByRole("table", { name: "Object store" })
      .getByText(/not a directory/)
      .waitFor();
    await shot(page, "storage");

    await row.getByRole("link", { name: "events" }).click();
    await page
      .getByRole("table", { name: "Tiered partitions" })
      .getByText(/^0 – \d+$/)
      .waitFor();
    await shot(page, "storage-partitions");
    await page.getByText(/An upload is pending/).waitFor();
    await page.getByRole("link", { name: /^retention: / }).click();
    await page.getByRole("table", { name: "Configs" }).waitFor();
    await page.getByText(/An upload is pending/).waitFor();
    await assertAccessible(page, "topic cleanup");
    await shot(page, "topic-cleanup");
    await visit(page, "overview", "Overview");
    await page.getByText("The object store is unavailable on broker 1").first().waitFor();
  });
});

test("the sidebar lists the page of a cluster with an object store", { timeout: 180_000 }, (t) =>
  withPage(t, {}, (page) => assertInSidebar(page, "Tiered storage")),
);
