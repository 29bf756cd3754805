// Tests that a field's text is its value, and that a form starts from the true state. The tests run in order, in New York.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertAccessible, base, close, produceForm, visit, withPage } from "./page.mjs";
import { run } from "./tool.mjs";

after(close);

const day = process.env.DAY;

function flow(name, steps) {
  test(name, { timeout: 180_000 }, (t) =>
    withPage(t, { axe: true, context: { timezoneId: "America/New_York", reducedMotion: "reduce" } }, (page) =>
      steps(page, page.getByRole("dialog")),
    ),
  );
}

const field = (place, label) => place.getByLabel(label, { exact: true });
const button = (place, name) => place.getByRole("button", { name, exact: true });

async function choose(page, item) {
  await page.getByRole("main").getByRole("button", { name: "More" }).click();
  await page.getByRole("menuitem", { name: item }).click();
}

async function submit(dialog, action) {
  await button(dialog, action).click();
  await dialog.waitFor({ state: "hidden" });
}

/** Fails unless the text shows the message and disables the action. */
async function assertRefused(place, label, text, message, action) {
  await field(place, label).fill(text);
  await place.getByText(message).waitFor();
  assert.ok(await place.getByRole("button", { name: action }).last().isDisabled(), `${label}: ${text}`);
}

const startOffsets = async () => (await run("get-offsets", ["--topic", "hours", "--time", "earliest"])).match(/hours:\d+:\d+/g).sort();

const commit = (offset) =>
  run("consumer-groups", ["--group", "clock", "--topic", "hours", "--reset-offsets", "--to-offset", String(offset), "--execute"]);

flow("a reset goes to the time that its field shows", async (page, dialog) => {
  await commit(20);
  await visit(page, "groups/clock", "clock");
  await button(page, "Reset offsets…").click();
  await field(dialog, "Reset to").selectOption("duration");
  await assertRefused(dialog, "Value", "30", "Enter a duration with its unit", "Reset");
  await field(dialog, "Value").fill("1h30m");
  await dialog.getByText(/the group will start at .*America\/New_York/).waitFor();
  await dialog.getByText("0 records will be consumed again and 8 will be skipped.").waitFor();

  await field(dialog, "Reset to").selectOption("time");
  await field(dialog, "Time").fill(`${day}T10:00:00Z`);
  await dialog.getByText("20 records will be consumed again").waitFor();
  await assertRefused(dialog, "Time", "2027-02-31 10:00", "This date or time does not exist.", "Reset");
  await assertRefused(dialog, "Time", "09:05 PM", "Enter a date and a time", "Reset");
  await assertRefused(dialog, "Time", "2026-11-01 01:30", "Add -04:00 or -05:00", "Reset");
  await assertAccessible(page, "an invalid time");
  await field(dialog, "Time").fill("2026-01-05 09:05 PM");
  await dialog.getByText("2026-01-05 21:05:00 -05:00 (America/New_York), which is 2026-01-06 02:05:00 UTC").waitFor();
  await submit(dialog, "Reset");

  await button(page, "Undo reset…").click();
  await dialog.getByText("0 records will be consumed again and 40 will be skipped.").waitFor();
  await commit(23);
  await button(dialog, "Undo").click();
  await dialog.getByText("The group has moved on").waitFor();
  assert.match(await run("consumer-groups", ["--group", "clock", "--describe"]), /hours +0 +23 /);
});

flow("the wait limit starts from the group's own", async (page, dialog) => {
  await visit(page, "groups/clock", "clock");
  await choose(page, "Set wait limit…");
  assert.equal(await field(dialog, "Limit").getAttribute("placeholder"), "10 minutes (default)");
  await assertRefused(dialog, "Limit", "30", "Enter a duration with its unit", "Save");
  await field(dialog, "Limit").fill("1h30m");
  await submit(dialog, "Save");
  await choose(page, "Set wait limit…");
  assert.equal(await field(dialog, "Limit").inputValue(), "1 hour 30 minutes");
});

flow("records are deleted before the time that the field shows", async (page, dialog) => {
  await visit(page, "topics/hours", "hours");
  await choose(page, "Delete records…");
  await dialog.getByText("Fill in the form to continue.").waitFor();
  await assertRefused(dialog, "First offset to keep", "1.5", "Enter a whole number.", "Delete");
  await field(dialog, "Delete").selectOption("all");
  assert.equal(await field(dialog, "Partition").inputValue(), "");

  await field(dialog, "Delete").selectOption("time");
  await field(dialog, "Time").fill(`${day} 15:00`);
  await dialog.getByRole("table", { name: "Records to delete" }).waitFor();
  await assertRefused(dialog, "Time", `${day} 15:0`, "Enter a date and a time", "Delete");
  await field(dialog, "Time").fill(`${day}T06:00:00Z`);
  await dialog.getByText(`(America/New_York), which is ${day} 06:00:00 UTC`).waitFor();
  await submit(dialog, "Delete");
  assert.deepEqual(await startOffsets(), ["hours:0:6", "hours:1:6"]);
});

flow("numbers can have separators, and a header needs a name", async (page) => {
  await visit(page, "topics/notes/messages?produce=1", "notes");
  const form = produceForm(page);
  await assertRefused(form, "Copies", "1.5", "Enter a whole number.", /^Send/);
  await field(form, "Copies").fill("1,000");
  await button(form, "Add header").click();
  await assertRefused(form, "Value of header", "t-1", "Enter a name for the header", /^Send/);
  await assertRefused(form, "Header name", "trace ", "Remove the spaces", /^Send/);
  await field(form, "Header name").fill("trace");
  await button(form, "Send 1,000 records").click();
  await page.getByRole("status").getByText("1,000 records").first().waitFor();

  await visit(page, "topics/notes/messages?from=offset", "notes");
  const request = page.waitForRequest(/\/messages\?.*offset=1500/);
  await field(page, "Offset").fill("1,500");
  await request;
  await field(page, "Offset").fill("1,50");
  await page.getByRole("alert").getByText("Enter a whole number.").waitFor();
  assert.equal(await page.getByRole("main").getByRole("table").count(), 0, "the records of the earlier offset are hidden");
  await page.goBack();
  await page.waitForFunction(() => document.querySelector("input[aria-label=Offset]").value === "");
});

flow("a quota is stored under the user's name, and is not replaced silently", async (page, dialog) => {
  await visit(page, "quotas", "Quotas");
  await button(page, "Add quota…").click();
  await field(dialog, "Produce rate").fill("10 MiB/s");
  await field(dialog, "Request time").fill("50%");
  await assertRefused(dialog, "User name", "shopper, bob", "Enter one name", "Save");
  await assertRefused(dialog, "User name", "User:*", "Leave this field empty for the default.", "Save");
  await field(dialog, "User name").fill("User:shopper ");
  await submit(dialog, "Save");
  await button(page, "Edit quotas of user shopper").waitFor();
  const { quotas } = await (await fetch(`${base}/api/v1/clusters/brolga/quotas`)).json();
  assert.deepEqual(
    quotas.map((q) => [q.entity.user, ...q.values.map((v) => v.value)]),
    [["shopper", 10 << 20, 50]],
  );

  await button(page, "Add quota…").click();
  await field(dialog, "User name").fill("shopper");
  assert.equal(await field(dialog, "Produce rate").inputValue(), "10 MiB");
  await field(dialog, "Produce rate").fill("1 MiB/s");
  await dialog.getByText("Produce rate of user shopper is already 10 MiB/s. Saving replaces it.").waitFor();
});

flow("a role gets one member at a time", async (page, dialog) => {
  await visit(page, "access/roles", "Access");
  await page
    .getByRole("button", { name: /^Add member/ })
    .first()
    .click();
  await field(dialog, "Role").fill("shoppers");
  await assertRefused(dialog, "Member", "shopper, bob", "Enter one name", "Add");
  await field(dialog, "Member").fill("user: shopper ");
  await submit(dialog, "Add");
  await page.getByRole("table").getByText("User:shopper", { exact: true }).waitFor();
});

flow("configs show their true defaults, and follow the deletion protection", async (page, dialog) => {
  const { brokers } = await (await fetch(`${base}/api/v1/clusters/brolga/brokers`)).json();
  await visit(page, `brokers/${brokers[0].id}/configs?config=log.retention.ms`, "Broker");
  await button(page, "Change log.retention.ms").click();
  await field(dialog, "Value").fill("8 days");
  await submit(dialog, "Set");
  await page.getByRole("table", { name: "Configs" }).getByText("8 days").waitFor();
  await button(page, "Change log.retention.ms").click();
  await dialog.getByText("default 7 days").waitFor();
  await dialog.getByText("Unset (revert to 7 days)").waitFor();

  await visit(page, "topics/notes/config", "notes");
  const row = page.getByRole("row").filter({ has: button(page, "Change deletion.protection.enable") });
  await button(page, "Change retention.ms").waitFor();
  await choose(page, "Protect from deletion…");
  await submit(dialog, "Protect");
  await row.getByText("true", { exact: true }).waitFor();
  await choose(page, "Remove protection…");
  await submit(dialog, "Remove");
  await row.getByText("true", { exact: true }).waitFor({ state: "detached" });
});

flow("a space that is typed stays in the name", async (page, dialog) => {
  await visit(page, "topics/hours/groups", "hours");
  await page.getByRole("button", { name: /^Set group offsets/ }).click();
  await field(dialog, "Group").pressSequentially("my group");
  await submit(dialog, "Set");
  assert.match(await run("consumer-groups", ["--list"]), /^my group$/m);

  await visit(page, "topics", "Topics");
  await page.getByRole("button", { name: /^Create topic/ }).click();
  await field(dialog, "Name").pressSequentially("my topic");
  await dialog.getByText("A topic name can contain only").waitFor();
});

/** Leaves the dry runs unanswered until the returned function is called, as if the user had clicked before the next one. */
async function holdPreview(page) {
  let release;
  const released = new Promise((resolve) => {
    release = resolve;
  });
  await page.route(/dryRun=true/, (route) => released.then(() => route.continue()));
  return release;
}

const produce = (topic, records) => run("console-producer", ["--topic", topic], Array(records).fill("x"));

flow("a reset follows the group, and does what its preview shows", async (page, dialog) => {
  await commit(10);
  await visit(page, "groups/clock", "clock");
  await button(page, "Reset offsets…").click();
  await field(dialog, "Reset to").selectOption("latest");
  await dialog.getByText("28 will be skipped").waitFor();
  const release = await holdPreview(page);
  await commit(12);
  await button(dialog, "Reset").click();
  await dialog.getByText("The group has moved on").waitFor();

  release();
  await dialog.getByText("24 will be skipped").waitFor();
  await holdPreview(page);
  await produce("hours", 5);
  await submit(dialog, "Reset");
  await page.getByText("and 24 skipped").first().waitFor();
});

flow("no more records are deleted than the preview shows", async (page, dialog) => {
  await run("topics", ["--create", "--topic", "growing", "--partitions", "1"]);
  await produce("growing", 3);
  await visit(page, "topics/growing", "growing");
  await choose(page, "Delete records…");
  await field(dialog, "Delete").selectOption("all");
  await dialog.getByText("3 records").waitFor();
  await produce("growing", 4);
  await dialog.getByText("7 records").waitFor();
  await holdPreview(page);
  await produce("growing", 5);
  await submit(dialog, "Delete");
  assert.match(await run("get-offsets", ["--topic", "growing", "--time", "earliest"]), /growing:0:7\b/);
});

flow("editing a subscription keeps an outside change to another field", async (page, dialog) => {
  const alter = (metrics) => run("client-metrics", ["--alter", "--name", "s", "--metrics", metrics, "--interval", "1000"]);
  await alter("before.");
  await visit(page, "client-metrics", "Client metrics");
  await button(page, "Edit s").click();
  await assertRefused(dialog, "Clients", "client_id=a{1,3}", "A pattern cannot contain a comma.", "Save");
  await field(dialog, "Clients").fill("");
  await field(dialog, "Interval (ms)").fill("5s");
  await alter("outside.");
  await submit(dialog, "Save");
  await page.getByRole("row", { name: /outside\..*5 s/ }).waitFor();
});
