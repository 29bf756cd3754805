// Runs ten common tasks, each starting from Overview. The number of clicks and fields must match; the elapsed
// time is only reported.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { after, test } from "node:test";
import { close, visit, withPage } from "./page.mjs";
import { User } from "./user.mjs";
import { run } from "./tool.mjs";

after(close);

const link = (page, name) => page.getByRole("link", { name, exact: true }).first();
const button = (place, name) => place.getByRole("button", { name, exact: true });
const messages = (page) => page.getByRole("table", { name: "Records" });
const search = (page) => page.getByRole("searchbox", { name: "Search by text or filter expression" });
const dialogOf = (page) => page.getByRole("dialog");
const gone = (place) => place.waitFor({ state: "detached" });

async function open(p, page, ...names) {
  for (const name of names) await p.click(link(page, name));
}

/** Each task's name, expected clicks, expected fields and steps. */
const tasks = [
  [
    "find order 4711",
    2,
    1,
    async (p, page) => {
      await open(p, page, "Topics", "orders");
      await p.fill(search(page), "4711");
      await messages(page)
        .getByText(/"id":4711,/)
        .waitFor();
    },
  ],
  [
    "diagnose the lag of Pizza",
    1,
    0,
    async (p, page) => {
      await open(p, page, "Pizza");
      await page.getByText("no members", { exact: true }).waitFor();
    },
  ],
  [
    "redrive a dead letter",
    5,
    0,
    async (p, page) => {
      await open(p, page, "Topics", "payments-dlt");
      await p.click(page.getByText("value-3"));
      await p.click(button(page, "Redrive…"));
      await p.click(button(dialogOf(page), "Redrive"));
      await page.getByText("1 record from payments-dlt redriven.").waitFor();
    },
  ],
  [
    "tail a topic",
    4,
    0,
    async (p, page) => {
      await open(p, page, "Topics", "tail");
      await p.choose(page.getByRole("combobox", { name: "Start position" }), "live");
      await page.getByText(/0 received/).waitFor();
      await run("console-producer", ["--topic", "tail"], ["hello"]);
      await messages(page).getByText("hello").waitFor();
    },
  ],
  [
    "reset Pizza to the earliest offsets",
    3,
    0,
    async (p, page) => {
      await open(p, page, "Pizza");
      await p.click(button(page, "Reset offsets…"));
      await p.click(button(dialogOf(page), "Reset"));
      await button(page, "Undo reset…").waitFor();
    },
  ],
  [
    "keep the orders for 30 days",
    5,
    1,
    async (p, page) => {
      await open(p, page, "Topics", "orders", "Config");
      await p.click(button(page, "Change retention.ms"));
      await p.fill(dialogOf(page).getByLabel("Value", { exact: true }), "30 days");
      await p.click(button(dialogOf(page), "Set"));
      await page.getByRole("table", { name: "Configs" }).getByText("30 days").waitFor();
    },
  ],
  [
    "create a topic with 6 partitions",
    3,
    2,
    async (p, page) => {
      await open(p, page, "Topics");
      await p.click(button(page, "Create topic"));
      await p.fill(dialogOf(page).getByLabel("Name", { exact: true }), "invoices");
      await p.fill(dialogOf(page).getByLabel("Partitions", { exact: true }), "6");
      await p.click(button(dialogOf(page), "Create"));
      await page.getByRole("heading", { level: 1, name: "invoices" }).waitFor();
    },
  ],
  [
    "correct order 42 and send it again",
    5,
    2,
    async (p, page) => {
      await open(p, page, "Topics", "orders");
      await p.fill(search(page), "value.id == 42");
      await p.click(messages(page).getByText(/"id":42,/));
      await p.click(button(page, "Edit and send…"));
      await p.fill(dialogOf(page).getByRole("textbox", { name: "Value", exact: true }), '{"id":42,"amount":1}');
      await p.click(button(dialogOf(page), "Send 1 record"));
      await gone(dialogOf(page));
    },
  ],
  [
    "export the orders of customer c-5",
    4,
    1,
    async (p, page) => {
      await open(p, page, "Topics", "orders");
      await p.fill(search(page), 'value.customer == "c-5"');
      await page.getByText(/^\d+ found/).waitFor();
      await p.click(button(page, "Export"));
      const download = page.waitForEvent("download");
      await p.click(page.getByRole("link", { name: "Export CSV" }));
      const lines = (await readFile(await (await download).path(), "utf8")).trim().split("\n");
      assert.ok(lines.length > 100 && lines.slice(1).every((l) => l.includes("c-5")));
    },
  ],
  [
    "delete two old topics",
    5,
    1,
    async (p, page) => {
      await open(p, page, "Topics");
      await p.click(page.getByRole("checkbox", { name: "Select old.1" }));
      await p.click(page.getByRole("checkbox", { name: "Select old.2" }));
      await p.click(button(page, "Delete"));
      await p.fill(dialogOf(page).getByLabel("Type 2 to confirm"), "2");
      await p.click(button(dialogOf(page), "Delete"));
      await gone(page.getByRole("link", { name: "old.1", exact: true }));
    },
  ],
];

for (const [name, clicks, fields, work] of tasks) {
  test(name, { timeout: 180_000 }, async (t) => {
    await withPage(t, {}, async (page) => {
      await visit(page, "overview", "Overview");
      const p = new User();
      await work(p, page);
      t.diagnostic(`${name}: ${p.clicks} clicks, ${p.fields} fields, ${p.seconds.toFixed(1)} s`);
      assert.deepEqual([p.clicks, p.fields], [clicks, fields], "clicks and fields");
    });
  });
}
