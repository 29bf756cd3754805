// Tests the schema pages: large lists, references, Protobuf, editing records, deletion, and read-only and external registries.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { assertAccessible, assertFits, base, close, inTheme, produceForm, settled, shot, themes, visit, withPage } from "./page.mjs";

after(close);

async function send(url, method, body) {
  const response = await fetch(url, { method, headers: { "Content-Type": "application/json" }, body: body && JSON.stringify(body) });
  assert.ok(response.ok, `${method} ${url}: ${await response.clone().text()}`);
  return response.json();
}
const registry = (method, path, body) => send(process.env.REGISTRY_URL + path, method, body);
const register = (subject, body) => registry("POST", `/subjects/${encodeURIComponent(subject)}/versions`, body);
const produce = (...messages) => send(`${base}/api/v1/clusters/brolga/topics/orders/messages`, "POST", { messages });

const proto = (more) => ({
  schemaType: "PROTOBUF",
  schema: `syntax = "proto3"; package shop; import "shop/money.proto";
    message Order { int64 id = 1; Money total = 2; ${more} } message Refund { string reason = 1; }`,
  references: [{ name: "shop/money.proto", subject: "shop/money.proto", version: 1 }],
});

before(async () => {
  await register("shop/money.proto", {
    schemaType: "PROTOBUF",
    schema: 'syntax = "proto3"; package shop; message Money { string currency = 1; int32 cents = 2; }',
  });
  await register("orders-value", proto("string note = 3;"));
  await register("orders-value", proto("repeated string tags = 4;"));
  const fields = [
    { name: "id", type: "long" },
    { name: "email", type: ["null", "string"], default: null },
  ];
  for (let i = 10; i < 70; i++) await register(`users-${i}-value`, { schema: JSON.stringify({ type: "record", name: "User", fields }) });
  await produce(
    { key: "a", value: '{"id":1,"total":{"currency":"EUR","cents":950}}', valueSchema: { subject: "orders-value", inHeader: true } },
    { value: "AAAAA+cBAgM1", encoding: "base64" }, // the unknown schema ID 999
  );
});

async function review(page, name) {
  await settled(page);
  for (const theme of themes) {
    await inTheme(page, theme);
    await assertAccessible(page, `${name}, ${theme}`);
    await shot(page, `${name}-${theme}`);
  }
  await inTheme(page, "light");
  await assertFits(page, name);
  await page.setViewportSize({ width: 1400, height: 860 });
}

const flow = (name, run) =>
  test(name, { timeout: 240_000 }, (t) =>
    withPage(t, { axe: true, context: { reducedMotion: "reduce" } }, (page) => run(page, page.getByRole("dialog"))),
  );

async function choose(page, item) {
  await page.getByRole("button", { name: "More" }).click();
  await page.getByRole("menuitem", { name: item }).click();
}

flow("subjects are paged and searched, and references link both ways", async (page) => {
  await visit(page, "schemas", "Schemas");
  await page.getByText("1–50 of 62").waitFor();
  await review(page, "subjects");
  await page.getByRole("button", { name: "Next" }).click();
  await page.getByRole("link", { name: "users-69-value" }).waitFor();
  await page.getByRole("searchbox").fill("money");
  await page.getByRole("link", { name: "shop/money.proto" }).click();
  await page.getByRole("link", { name: "orders-value v2" }).click();
  await page.getByRole("link", { name: "shop/money.proto v1" }).waitFor();
  await review(page, "subject");
  await page.getByRole("link", { name: "Compare versions" }).click();
  await page.locator("del", { hasText: "string note = 3;" }).waitFor();
  await review(page, "subject-diff");
  await page.getByRole("link", { name: "Check records" }).click();
  await page.getByRole("button", { name: "Check records" }).click();
  await page.getByText("This schema cannot read 1 of 2 records checked.").waitFor();
  await review(page, "subject-check");
});

flow("a record with its schema ID in a header is decoded and edited", async (page, dialog) => {
  await visit(page, "topics/orders/messages?message=0-0", "orders");
  await page.getByText("Schema 999 is not in the schema registry").waitFor();
  await page.getByText("(in a header) · shop.Order").waitFor();
  await review(page, "schema-record");
  await page.getByRole("button", { name: "Edit and send…" }).click();
  const value = dialog.getByLabel("Value", { exact: true });
  await value.fill((await value.inputValue()).replace("EUR", "AUD"));
  await dialog.getByRole("button", { name: "Send 1 record" }).click();
  await page.getByRole("table", { name: "Records" }).getByText('"currency":"AUD"').waitFor();
  const record = await send(`${base}/api/v1/clusters/brolga/topics/orders/messages/0/2`, "GET");
  assert.deepEqual([record.headers.map((h) => h.name), record.value.schema.inHeader], [["__value_schema_id"], true]);
});

flow("the example follows the selected Protobuf message", async (page) => {
  const form = produceForm(page);
  await visit(page, "topics/orders/messages?produce=1", "orders");
  await form.locator("textarea", { hasText: '"total"' }).waitFor();
  await review(page, "schema-produce");
  await form.getByLabel("Message").selectOption("shop.Refund");
  await form.locator("textarea", { hasText: '"reason"' }).waitFor();
  await form.getByRole("button", { name: "Send 1 record" }).click();
  await page.getByRole("table", { name: "Records" }).getByText('{"reason":').waitFor();
});

flow("a subject is registered with a reference", async (page, dialog) => {
  await visit(page, "schemas", "Schemas");
  await page.getByRole("button", { name: "Register schema" }).click();
  await dialog.getByLabel("Subject", { exact: true }).fill("teams-value");
  await dialog.getByLabel("Schema", { exact: true }).fill('{"type": "array", "items": "User"}');
  await dialog.locator("textarea[aria-invalid]").waitFor();
  await dialog.getByRole("button", { name: "Add reference" }).click();
  await dialog.getByLabel("Reference name").fill("User");
  await dialog.getByLabel("Referenced subject").fill("users-11-value");
  await dialog.getByText("Subject teams-value will be created.").waitFor();
  await review(page, "schema-register");
  await dialog.getByRole("button", { name: "Register", exact: true }).click();
  await page.getByRole("link", { name: "users-11-value v1" }).click();
  await page.getByRole("heading", { name: "users-11-value" }).waitFor();
  await choose(page, "Delete subject…");
  await dialog.getByRole("alert").getByText("is referenced by version 1 of subject teams-value").waitFor();
});

flow("the compatibility level is changed, and a subject is deleted in two steps", async (page, dialog) => {
  await visit(page, "schemas/users-10-value/schema", "users-10-value");
  await choose(page, "Change compatibility…");
  await dialog.getByLabel("Compatibility level").selectOption("FULL");
  await dialog.getByRole("button", { name: "Save" }).click();
  await page.getByText("1 version · FULL").waitFor();
  assert.equal((await registry("GET", "/config/users-10-value")).compatibilityLevel, "FULL");
  await choose(page, "Delete subject…");
  await dialog.getByRole("button", { name: "Soft-delete" }).click();
  await page.getByText("soft-deleted", { exact: true }).waitFor();
  await choose(page, "Delete subject…");
  assert.ok(await dialog.getByRole("button", { name: "Delete permanently" }).isDisabled());
  await dialog.getByLabel("Type users-10-value to confirm").fill("users-10-value");
  await review(page, "subject-delete");
  await dialog.getByRole("button", { name: "Delete permanently" }).click();
  await page.getByRole("heading", { level: 1, name: "Schemas" }).waitFor();
  assert.ok(!(await registry("GET", "/subjects?deleted=true")).includes("users-10-value"));
});

flow("an added cluster has an external registry, or explains how to get one", async (page, dialog) => {
  await send(`${base}/api/v1/clusters`, "POST", { name: "plain", bootstrapServers: [process.env.BOOTSTRAP] });
  await visit(page, "/clusters/plain/schemas", "Schemas");
  await page.getByText("No schema registry is configured").waitFor();
  await review(page, "schemas-empty");
  if (process.env.BROLGA_TEST_PROFILE) return; // the console of a secured cluster refuses to add that cluster again
  await visit(page, "/clusters", "Clusters");
  await page.getByRole("button", { name: "Add cluster" }).click();
  await dialog.getByLabel("Name", { exact: true }).fill("external");
  await dialog.getByLabel("Bootstrap servers").fill(process.env.BOOTSTRAP);
  await dialog.getByLabel("Schema registry URL").fill(process.env.REGISTRY_URL);
  await dialog.getByText(/and \d+ subjects\./).waitFor();
  await shot(page, "add-cluster-registry");
  await dialog.getByRole("button", { name: "Add", exact: true }).click();
  await page.getByRole("link", { name: "external" }).waitFor();
  await visit(page, "/clusters/external/topics/orders/schemas", "orders");
  await page.getByRole("link", { name: "orders-value" }).waitFor();
  await review(page, "topic-schemas");
});

flow("a read-only registry is pointed out", async (page) => {
  await registry("PUT", "/mode", { mode: "READONLY" });
  await visit(page, "schemas", "Schemas");
  await page.getByText("The schema registry is read-only").waitFor();
  assert.ok(await page.getByRole("button", { name: "Register schema" }).isDisabled());
  await shot(page, "schemas-read-only");
});
