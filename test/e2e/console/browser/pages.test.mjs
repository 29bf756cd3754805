// Checks every page for accessibility in both themes, responsive layout and load time, with the demo's data.
// With CONSOLE_SCREENSHOTS=DIRECTORY, it also captures each page for review.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { best, mainThread } from "./frames.mjs";
import { assertAccessible, assertFits, close, inTheme, settled, shot, themes, visit, withPage } from "./page.mjs";

after(close);

/** Each page's name, path, heading and optional setup action. */
const pages = [
  ["overview", "overview", "Overview"],
  ["connect", "overview", "Overview", (page) => page.getByRole("button", { name: "How to connect" }).click()],
  ["palette", "overview", "Overview", (page) => page.keyboard.press("Control+k")],
  ["clusters", "/clusters", "Clusters"],
  ["topics", "topics", "Topics"],
  ["create-topic", "topics?create=1", "Topics"],
  ["messages", "topics/orders/messages", "orders"],
  ["search", `topics/orders/messages?filter=${encodeURIComponent("value.total > 190 && has(headers.trace)")}`, "orders"],
  ["message", "topics/orders/messages?message=0-0", "orders"],
  ["produce", "topics/orders/messages?produce=1", "orders"],
  ["partitions", "topics/orders/partitions", "orders"],
  ["topic-groups", "topics/orders/groups", "orders"],
  ["topic-config", "topics/orders/config", "orders"],
  ["producers", "topics/orders/flow", "orders"],
  ["data-flow", "data-flow", "Data flow"],
  ["groups", "groups", "Consumer groups"],
  ["group", "groups/billing", "billing"],
  [
    "reset",
    "groups/billing",
    "billing",
    async (page) => {
      await page.getByRole("button", { name: "Reset offsets…" }).click();
      await page.getByText("will be consumed again").waitFor();
    },
  ],
  ["queue", "groups/mailer", "mailer"],
  ["dead-letters", "topics/dlq.mailer/dead-letters", "dlq.mailer"],
  ["schemas", "schemas", "Schemas"],
  ["subject", "schemas/orders-value", "orders-value"],
  ["transactions", "transactions", "Transactions"],
  ["storage", "storage", "Tiered storage"],
  ["lab", "lab", "Lab"],
  ["brokers", "brokers", "Brokers"],
  ["balancing", "balancing", "Balancing"],
  ["backups", "backups", "Backups"],
  ["mirrors", "mirrors", "Mirrors"],
  ["quotas", "quotas", "Quotas"],
  ["broker", "brokers/1/configs", "Broker 1"],
  ["broker-disks", "brokers/1/logdirs", "Broker 1"],
  [
    "access-of-all",
    "access?name=orders",
    "Access",
    (page) => page.getByText("This cluster has no authorizer, so all operations are allowed.").waitFor(),
  ],
  ["learn", "learn", "Learn"],
  ["guide", "docs/operate/backup", /./],
];

for (const [name, place, heading, act] of pages) {
  test(`${name} is accessible in both themes, on a phone and at 400% zoom`, { timeout: 180_000 }, async (t) => {
    await withPage(t, { axe: true, context: { reducedMotion: "reduce" } }, async (page) => {
      await visit(page, place, heading);
      await act?.(page);
      await settled(page);
      for (const theme of themes) {
        await inTheme(page, theme);
        await assertAccessible(page, `${name}, ${theme}`);
        await shot(page, `${name}-${theme}`);
      }
      await inTheme(page, "light");
      await assertFits(page, name);
    });
  });
}

/** The limit in milliseconds. The strict limit applies only on an idle machine. */
const maxWorkMs = process.env.CONSOLE_LONG ? 300 : 900;

test("pages use little main thread time to become interactive", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    const used = await mainThread(page);
    const slow = [];
    let max = 0;
    for (const [name, place, heading] of pages.filter(([, , , act]) => !act)) {
      const needed = await best(maxWorkMs, async () => {
        await visit(page, place, heading);
        await settled(page);
        return used();
      });
      max = Math.max(max, needed);
      if (needed >= maxWorkMs) slow.push(`${name}: ${Math.round(needed)} ms`);
    }
    t.diagnostic(`the slowest page needs ${Math.round(max)} ms of the main thread`);
    assert.deepEqual(slow, []);
  });
});
