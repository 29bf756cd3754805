// Tests the connector editor against a real Kafka Connect worker.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertAccessible, assertCommand, assertFits, close, inTheme, shot, themes, visit, withPage } from "./page.mjs";
import { run } from "./tool.mjs";

after(close);

const name = "lines & more";
const secret = "correct-horse";
const stored = () => fetch(`${process.env.CONNECT_URL}/connectors/${encodeURIComponent(name)}/config`);

async function review(page, what) {
  for (const theme of themes) {
    await inTheme(page, theme);
    await assertAccessible(page, `${what}, ${theme}`);
    await shot(page, `${what}-${theme}`);
  }
}

test("a connector is validated, created, edited and deleted", { timeout: 400_000 }, async (t) => {
  await withPage(t, { axe: true, context: { reducedMotion: "reduce" } }, async (page) => {
    const responses = [];
    page.on("response", (r) => r.url().includes("/connector") && responses.push(r.text().catch(() => "")));
    const dialog = page.getByRole("dialog");
    const click = (text) => dialog.getByRole("button", { name: text, exact: true }).click();
    const setting = (label) => dialog.getByLabel(label, { exact: true });
    const table = page.getByRole("table", { name: "Connectors of files" });
    const action = async (item) => {
      await table.getByRole("button", { name: "Actions" }).click();
      await page.getByRole("menuitem", { name: item }).click();
    };
    await visit(page, "connect", "Connect");

    await page.getByRole("button", { name: "Create connector" }).click();
    await setting("Name").fill(name);
    await setting("Plug-in").selectOption({ label: "FileStreamSourceConnector (source)" });
    await setting("file").fill(process.env.LINES_FILE);
    await setting("tasks.max").fill("many");
    await click("Create");
    await dialog.getByText("Invalid value many: Not a number of type INT").waitFor();
    await dialog.getByText('Missing required configuration "topic"').waitFor();
    assert.equal(await setting("tasks.max").getAttribute("aria-invalid"), "true");
    assert.equal((await stored()).status, 404);
    await review(page, "connector-errors");
    await setting("tasks.max").fill("1");
    await setting("topic (required)").fill("lines");
    await setting("Find or add a setting").fill("db.password");
    await click("Add setting");
    await setting("db.password").fill(secret);
    await click("Validate");
    await dialog.getByText("The configuration is valid.").waitFor();
    await assertCommand(dialog, '"db.password":"hidden"');
    await click("Create");
    await table.getByText("1 of 1 task running").waitFor();
    assert.match(await run("console-consumer", ["--topic", "lines", "--from-beginning", "--max-messages", "2"]), /second line/);

    await action("Edit…");
    await setting("topic (required)").fill("other");
    assert.equal(await setting("db.password").getAttribute("placeholder"), "Unchanged");
    await setting("db.password").scrollIntoViewIfNeeded();
    await review(page, "connector-edit");
    await click("Save");
    await dialog.waitFor({ state: "detached" });
    let config = await (await stored()).json();
    assert.deepEqual([config.topic, config["db.password"]], ["other", secret]);

    await action("Edit…");
    await click("JSON");
    const { "tasks.max": _, ...shown } = JSON.parse(await setting("Configuration").inputValue());
    assert.equal(shown["db.password"], "hidden");
    await setting("Configuration").fill(JSON.stringify({ ...shown, "key.converter": "Missing" }, null, 2));
    await click("Validate");
    await dialog.getByText("Class Missing could not be found").waitFor();
    await review(page, "connector-json");
    await setting("Configuration").fill(JSON.stringify({ ...shown, "batch.size": 10 }));
    await click("Save");
    await dialog.waitFor({ state: "detached" });
    config = await (await stored()).json();
    assert.deepEqual([config["batch.size"], config["tasks.max"], config["db.password"]], ["10", undefined, secret]);

    await page.getByRole("button", { name: "Create connector" }).click();
    await click("JSON");
    await setting("Configuration").fill(JSON.stringify({ name, config: { ...shown, topic: "duplicate" } }));
    await click("Create");
    await dialog.getByText("already exists").waitFor();
    await click("Form");
    await assertFits(page, "connector-edit");
    await page.setViewportSize({ width: 1400, height: 860 });
    await click("Cancel");

    await action("Delete…");
    await setting(`Type ${name} to confirm`).fill(name);
    await click("Delete");
    await page.getByText("No connectors.").waitFor();
    assert.equal((await stored()).status, 404);
    assert.equal((await Promise.all(responses)).join().includes(secret), false);
    await visit(page, "overview", "Overview");
    await page.getByText(`Connector ${name} was deleted from files.`).first().waitFor();
  });
});
