// Tests that failures are shown, that drafts are neither lost nor misapplied, and that any name has a page.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { base, close, produceForm, visit, withPage } from "./page.mjs";
import { run } from "./tool.mjs";

after(close);

const flow = (name, steps) => test(name, { timeout: 180_000 }, (t) => withPage(t, {}, (page) => steps(page, page.getByRole("dialog"))));

async function post(path, body, method = "POST") {
  const { defaultCluster } = await (await fetch(`${base}/api/v1/meta`)).json();
  const response = await fetch(`${base}/api/v1/clusters/${defaultCluster}/${path}`, {
    method,
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify(body),
  });
  assert.ok(response.ok, `${path}: ${await response.text()}`);
}

const createTopic = (name, configs) => post("topics", { name, partitions: 1, replicationFactor: 1, configs });
const segment = (name) => (/^\.\.?$/.test(name) ? `,${name}` : encodeURIComponent(name));
const valueField = (page) => produceForm(page).getByLabel("Value", { exact: true });
const send = (page) => produceForm(page).getByRole("button", { name: "Send 1 record" }).click();
const schema = JSON.stringify({ type: "record", name: "Item", fields: [{ name: "id", type: "int" }] });

flow("purging a compacted topic is predicted to fail, and is reported as a failure", async (page, dialog) => {
  const reason = /cleanup.policy=compact/;
  await createTopic("purge-compacted", { "cleanup.policy": "compact" });
  await createTopic("purge-plain");
  for (const topic of ["purge-compacted", "purge-plain"]) await post(`topics/${topic}/messages`, { messages: [{ key: "k", value: "v" }] });

  await visit(page, "topics?q=purge", "Topics");
  for (const name of [/purge-compacted/, /purge-plain/]) await page.getByRole("checkbox", { name }).check();
  await page.getByRole("group", { name: "Selected topics" }).getByRole("button", { name: "Purge" }).click();
  await dialog.getByRole("table", { name: "Expected failures" }).getByText(reason).waitFor();
  await dialog.getByLabel("Type 2 to confirm").fill("2");
  await dialog.getByRole("button", { name: "Purge" }).click();
  const results = dialog.getByRole("table", { name: "Result for each topic" });
  await results.getByRole("row", { name: /purge-compacted.*cleanup.policy=compact/ }).waitFor();
  await results.getByRole("row", { name: /purge-plain.*purged/ }).waitFor();

  await visit(page, "topics/purge-compacted/messages", "purge-compacted");
  await page.getByRole("button", { name: "More" }).first().click();
  await page.getByRole("menuitem", { name: "Purge…" }).click();
  await dialog.getByRole("table", { name: "Expected failures" }).getByText(reason).waitFor();
  await dialog.getByLabel("Type purge-compacted to confirm").fill("purge-compacted");
  await dialog.getByRole("button", { name: "Purge" }).click();
  await dialog.getByRole("table", { name: "Result for each partition" }).getByText(reason).waitFor();
  assert.match(await page.locator("[role=status][aria-live]").last().textContent(), /^\s*Failed 0 records deleted.*compact/);
});

flow("a record is not sent without a schema that the form has yet to see", async (page) => {
  await createTopic("sudden-schema");
  const loaded = page.waitForResponse(/sudden-schema\/subjects/);
  await visit(page, "topics/sudden-schema/messages?produce=1", "sudden-schema");
  await loaded;
  await page.evaluate(() => void Object.defineProperty(document, "visibilityState", { value: "hidden" })); // stops the polls
  await valueField(page).fill('{"id":7}');
  await post("subjects/sudden-schema-value/versions", { type: "AVRO", schema });
  await send(page);
  await page.getByText("Nothing was sent, because the topic has a new schema.").waitFor();
  await produceForm(page).getByRole("group", { name: "Value schema" }).waitFor();
  assert.match(await run("get-offsets", ["--topic", "sudden-schema"]), /sudden-schema:0:0/);
});

flow("the default compatibility starts from the registry's", async (page, dialog) => {
  await visit(page, "schemas", "Schemas");
  const open = page.getByRole("button", { name: "Default compatibility: BACKWARD" });
  await open.waitFor();
  await post("schema-registry/config", { compatibility: "NONE" }, "PATCH");
  await open.click();
  await dialog.getByLabel("Compatibility level").selectOption("BACKWARD");
  await dialog.getByRole("button", { name: "Save" }).click();
  await dialog.waitFor({ state: "hidden" });
  await open.waitFor();
});

flow("a draft from before a schema was registered is serialized with it", async (page) => {
  await createTopic("late-schema");
  await visit(page, "topics/late-schema/messages?produce=1", "late-schema");
  await valueField(page).fill('{"id":7}');
  await post("subjects/late-schema-value/versions", { type: "AVRO", schema });

  // It applies both to the open form and to the saved draft.
  const picker = produceForm(page).getByRole("group", { name: "Value schema" });
  await picker.waitFor();
  await page.reload();
  await picker.waitFor();
  assert.equal(await valueField(page).inputValue(), '{"id":7}');
  const sent = page.waitForRequest((request) => request.method() === "POST" && request.url().endsWith("/messages"));
  await send(page);
  assert.equal((await sent).postDataJSON().messages[0].valueSchema.subject, "late-schema-value");
  await page.getByText("1 record written").waitFor();
});

flow("a click beside a dialog closes it only while nothing is typed", async (page, dialog) => {
  const open = () => page.getByRole("button", { name: "Register schema" }).first().click();
  await visit(page, "schemas", "Schemas");
  await open();
  await dialog.waitFor();
  await page.mouse.click(2, 2);
  await dialog.waitFor({ state: "detached" });

  await open();
  await dialog.locator("textarea").fill(schema);
  await page.mouse.click(2, 2);
  assert.equal(await dialog.locator("textarea").inputValue(), schema);
});

flow("the first record for a re-created topic is written", async (page) => {
  await run("topics", ["--create", "--topic", "again", "--partitions", "3"]);
  await visit(page, "topics/again/messages?produce=1", "again");
  await valueField(page).fill("v");
  await produceForm(page).getByLabel("Partition").selectOption("2");
  await send(page);
  await page.getByText("1 record written to partition 2").waitFor();

  await run("topics", ["--delete", "--topic", "again"]);
  await createTopic("again");
  await page.reload();
  await page.getByText("1 partition ·").waitFor();
  await send(page);
  await page.getByText("1 record written to partition 0 at offset 0").waitFor();
});

const names = ["a/b", "a%2Fb", "50%", "%2F", "/", "a?b#c", ".", "..", ",.", "a b+c", "é\\日本", "app.json"];

async function opensByClickAndReload(page, list, heading, shown) {
  for (const name of names) {
    await visit(page, list, heading);
    await page.getByRole("main").getByRole("link", { name, exact: true }).click();
    for (const reload of [false, true]) {
      if (reload) await page.reload();
      await page.getByRole("heading", { level: 1, name, exact: true }).waitFor();
      await shown(name).waitFor();
    }
  }
}

flow("every group opens its own page", async (page) => {
  for (const name of names) await post(`groups/${segment(name)}/reset`, { to: "earliest", scope: [{ topic: "orders" }] });
  await opensByClickAndReload(page, "groups", "Consumer groups", () => page.getByRole("link", { name: "orders" }).first());
});

flow("every subject opens its own page", async (page) => {
  const field = (name) => `field_${names.indexOf(name)}_`;
  for (const name of names) {
    await post(`subjects/${segment(name)}/versions`, { type: "AVRO", schema: schema.replace('"id"', `"${field(name)}"`) });
  }
  await opensByClickAndReload(page, "schemas", "Schemas", (name) => page.getByText(field(name)).first());
});

flow("a name in the query is decoded once, and the CSV has the list's filter", async (page) => {
  await visit(page, `topics?health=problem&q=${encodeURIComponent("a%2Fb%41")}`, "Topics");
  const query = new URL(await page.getByRole("link", { name: "CSV" }).getAttribute("href"), base).searchParams;
  assert.equal(query.get("q"), "a%2Fb%41");
  assert.equal(query.get("health"), "problem");
});

flow("a continued search keeps its earlier matches", async (page) => {
  await createTopic("haystack");
  await post("topics/haystack/messages", { messages: [{ value: "needle-1" }, { value: "needle-2" }] });
  // Each search stops after one match.
  await page.route("**/messages/scan", (route) => route.continue({ postData: { ...route.request().postDataJSON(), limit: 1 } }));
  await visit(page, "topics/haystack/messages?from=oldest&q=needle", "haystack");
  await page.getByRole("button", { name: "Continue search" }).click();
  await page.getByText("2 found").waitFor();
  for (const value of ["needle-1", "needle-2"]) await page.getByRole("row", { name: value }).waitFor();
});
