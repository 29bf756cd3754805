// Tests adding and removing a cluster. BOOTSTRAP is a TLS listener whose certificate was signed by CA_FILE.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, test } from "node:test";
import { base, close, visit, withPage } from "./page.mjs";

after(close);

test("a read-only cluster is added with a pasted certificate, and removed", { timeout: 240_000 }, (t) =>
  withPage(t, { allow: /status of 502/ }, async (page, context) => {
    const dialog = page.getByRole("dialog");
    await visit(page, "/clusters", "Clusters");
    await page.getByRole("button", { name: "Add cluster" }).click();
    await dialog.getByLabel("Name", { exact: true }).fill("staging");
    await dialog.getByLabel("Client properties").fill(`security.protocol=SSL\nssl.truststore.location=${process.env.CA_FILE}`);
    await dialog.getByLabel("Bootstrap servers").fill(process.env.BOOTSTRAP);
    await dialog.getByText("Unsupported property ssl.truststore.location.").waitFor();

    await dialog.getByLabel("Client properties").fill("security.protocol SSL");
    await dialog.getByText("Write each property as name=value.").waitFor();
    assert.ok(await dialog.getByRole("button", { name: "Add", exact: true }).isDisabled());

    const certificate = readFileSync(process.env.CA_FILE, "utf8");
    await dialog.getByLabel("Client properties").fill(`ssl.truststore.certificates=${certificate}\nsecurity.protocol=SSL`);
    await dialog.getByLabel("Read-only").check();
    await dialog.getByText("Connection successful").waitFor();
    await dialog.getByRole("button", { name: "Add", exact: true }).click();
    await page.getByRole("link", { name: "staging" }).waitFor();

    const other = await context.newPage();
    await visit(other, "/clusters/staging/topics", "Topics");
    await page.bringToFront();
    await page.getByRole("button", { name: "Remove" }).click();
    await dialog.getByRole("button", { name: "Remove" }).click();
    await page.getByRole("link", { name: "staging" }).waitFor({ state: "detached" });

    // Neither a page that was open nor a bookmark shows the name of the remaining cluster.
    await page.goto(`${base}/clusters/staging/overview`);
    for (const tab of [page, other]) {
      await tab.bringToFront();
      await tab.getByRole("heading", { name: "Cluster not found" }).waitFor();
      assert.equal(await tab.getByRole("combobox", { name: "Cluster" }).inputValue(), "staging");
      assert.equal(await tab.getByText("Stale data.").count(), 0);
    }
  }),
);
