// Tests the main path through the schema features: register, produce, read, check and evolve.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertAccessible, close, produceForm, shot, visit, withPage } from "./page.mjs";
import { run } from "./tool.mjs";

after(close);

const order = (...fields) => JSON.stringify({ type: "record", name: "Order", fields: [{ name: "id", type: "long" }, ...fields] }, null, 2);
const note = { name: "note", type: ["null", "string"], default: null };

test("a schema is registered, used and evolved", { timeout: 180_000 }, async (t) => {
  await withPage(t, { axe: true }, async (page) => {
    const dialog = page.getByRole("dialog");
    const schema = dialog.getByLabel("Schema", { exact: true });
    await visit(page, "topics/orders/schemas", "orders");
    await page.getByRole("button", { name: "Register value schema…" }).click();
    await schema.fill(order(note));
    await dialog.getByText("Subject orders-value will be created.").waitFor();
    await dialog.getByRole("button", { name: "Register", exact: true }).click();
    await page.getByRole("region", { name: "Schema text" }).getByText('"Order"').waitFor();

    await page.getByRole("link", { name: "View topic" }).click();
    await page.getByRole("button", { name: "Produce", exact: true }).click();
    const form = produceForm(page);
    const value = form.getByLabel("Value", { exact: true });
    await form.locator("textarea", { hasText: '"note"' }).waitFor(); // the generated example
    await value.fill('{"id": "seven", "note": null}');
    await form.getByText("The value does not match the schema.").waitFor();
    assert.ok(await form.getByRole("button", { name: "Send 1 record" }).isDisabled());
    await value.fill('{"id": 7, "note": null}');
    await form.getByRole("button", { name: "Send 1 record" }).click();
    await page.getByRole("table", { name: "Records" }).getByText('{"id":7,"note":null}').click();
    await run("console-consumer", ["--topic", "orders", "--group", "billing", "--from-beginning", "--max-messages", "1"]);
    const restored = process.env.BROLGA_TEST_PROFILE === "restored"; // a restore skips at least a million IDs
    await page.getByRole("link", { name: restored ? /orders-value v1 · ID \d{7}/ : "orders-value v1 · ID 1" }).click();

    await page.getByRole("button", { name: "New version" }).click();
    await schema.fill(order({ name: "note", type: "string" }));
    await dialog.getByRole("alert").getByRole("listitem").first().waitFor();
    assert.ok(await dialog.getByRole("button", { name: "Register", exact: true }).isDisabled());
    await dialog.getByRole("button", { name: "Check records" }).click();
    await dialog.getByText("This schema cannot read 1 of 1 record checked.").waitFor();
    await dialog.getByRole("link", { name: "Partition 0, offset 0" }).waitFor();
    await dialog.getByRole("link", { name: "billing" }).scrollIntoViewIfNeeded();
    await assertAccessible(page, "incompatible version");
    await shot(page, "schema-incompatible");

    await schema.fill(order(note, { name: "amount", type: "double", default: 0 }));
    await dialog.getByText("The schema is compatible").waitFor();
    await dialog.getByRole("button", { name: "Register", exact: true }).click();
    await page.getByText("2 versions").waitFor();
    await page.getByRole("link", { name: "Compare versions" }).click();
    await page.getByRole("region", { name: "Differences" }).locator("ins", { hasText: '"amount"' }).waitFor();
  });
});
