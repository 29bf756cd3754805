// Tests the Mirrors page against a broker whose source is another broker.
import { execFileSync } from "node:child_process";
import { after, test } from "node:test";
import { assertAccessible, assertFits, assertInSidebar, close, shot, visit, withPage } from "./page.mjs";

after(close);

const mirror = (...args) => execFileSync(process.env.BROLGA_BINARY, ["mirror", ...args, "--bootstrap-server", process.env.BOOTSTRAP]);
const source = (action) => fetch(`${process.env.SOURCE_CONTROL_URL}/${action}`, { method: "POST" });

test("the page follows a mirror through an outage of its source to the promotion", { timeout: 240_000 }, async (t) => {
  await withPage(t, { axe: true }, async (page) => {
    const row = (name) => page.getByRole("table", { name: "Topics of mirror old" }).getByRole("row", { name }).waitFor({ timeout: 60_000 });
    await visit(page, "mirrors", "Mirrors");
    await page.getByText("This cluster has no mirrors").waitFor();
    mirror("create", "old", "--topics", ".*", "--groups", ".*", "--yes");
    await row(/orders 0 records mirroring 100% ready/);
    await page.getByText("brolga mirror promote old").waitFor();
    await assertAccessible(page, "mirrors");
    await shot(page, "mirrors");

    await source("stop");
    await row(/orders unknown mirroring unknown not ready/);
    await shot(page, "mirrors-outage");
    await source("start");
    mirror("promote", "old", "--yes");
    await row(/orders – stopped – writable/);
    await assertFits(page, "mirrors");
  });
});

test("the sidebar lists the page of a cluster with a mirror", { timeout: 180_000 }, (t) =>
  withPage(t, {}, (page) => assertInSidebar(page, "Mirrors")),
);
