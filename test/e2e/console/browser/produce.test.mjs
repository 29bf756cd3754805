// Tests producing records: input is sent as typed, and unedited parts are preserved.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertAccessible, assertCommand, assertFits, base, close, inTheme, produceForm, shot, themes, visit, withPage } from "./page.mjs";

after(close);

let cluster;

/** Calls the console API for the built-in cluster. */
async function callApi(path, body) {
  cluster ??= (await (await fetch(`${base}/api/v1/meta`)).json()).defaultCluster;
  const response = await fetch(
    `${base}/api/v1/clusters/${cluster}/${path}`,
    body && { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) },
  );
  assert.equal(response.status, 200, path);
  return response;
}

const create = (name, configs = {}, partitions = 1) => callApi("topics", { name, partitions, replicationFactor: 1, configs });
const bytes = async (topic, offset, part) =>
  Buffer.from(await (await callApi(`topics/${topic}/messages/0/${offset}/${part}`)).arrayBuffer());
const message = async (topic, offset) => (await callApi(`topics/${topic}/messages/0/${offset}`)).json();

const field = (page, name) => produceForm(page).getByRole("textbox", { name, exact: true });
const confirmation = (page, text) => page.getByRole("status").filter({ hasText: text });
const newRows = (page) => page.getByRole("row").filter({ has: page.getByText("new", { exact: true }) });
const isFocused = (place) => place.evaluate((e) => e === document.activeElement);
const isSend = (url) => url.pathname.endsWith("/messages") && url.search === "";

test("ten records are sent with the keyboard, and each is confirmed once and marked", { timeout: 180_000 }, async (t) => {
  await create("ten", {}, 5);
  await withPage(t, { axe: true, context: { viewport: { width: 1366, height: 768 } } }, async (page) => {
    await visit(page, "topics/ten/messages", "ten");
    const open = page.getByRole("button", { name: "Produce", exact: true });
    await open.click();
    await produceForm(page).locator("textarea:focus").waitFor();

    const partitions = [];
    for (let i = 0; i < 10; i++) {
      await page.keyboard.press("Control+a");
      await page.keyboard.type(`pizza ${i}`);
      await page.keyboard.press("Control+Enter");
      await newRows(page).getByText(`pizza ${i}`).waitFor();
      assert.equal(await newRows(page).count(), 1);
      const [partition, offset] = (await newRows(page).getByRole("cell").allTextContents()).map((text) => text.replace("new", ""));
      await confirmation(page, `1 record written to partition ${partition} at offset ${offset}.`).waitFor();
      partitions.push(partition);
    }
    assert.equal(partitions.sort().join(""), "0011223344");
    assert.equal(await page.getByText("written").count(), 1);

    await field(page, "Key").fill("my key");
    await page.keyboard.press("Enter");
    const key = newRows(page).getByRole("cell", { name: "my key" });
    assert.ok(await key.evaluate((e) => e.scrollWidth <= e.clientWidth), "the key is cut off");
    for (const theme of themes) {
      await inTheme(page, theme);
      await assertAccessible(page, `produced, ${theme}`);
      await shot(page, `produced-${theme}`);
    }

    // An open record takes the place of the form for a while.
    await key.click();
    await produceForm(page).waitFor({ state: "hidden" });
    await page.getByRole("button", { name: "Close record" }).click();
    await field(page, "Key").press("Escape");
    await produceForm(page).waitFor({ state: "detached" });
    assert.ok(await isFocused(open));

    await open.click();
    await assertFits(page, "produced");
  });
});

test("the confirmation says when the list lacks the new record", { timeout: 180_000 }, async (t) => {
  await create("paged");
  await callApi("topics/paged/messages", { messages: [{ value: "old" }], copies: 60 });
  await withPage(t, {}, async (page) => {
    const send = async (value) => {
      await field(page, "Value").fill(value);
      await page.keyboard.press("Control+Enter");
    };
    for (const view of ["from=oldest", "q=old"]) {
      await visit(page, `topics/paged/messages?produce=1&${view}`, "paged");
      await send("hidden");
      await confirmation(page, "Not in this list.").getByRole("button", { name: "Show newest" }).click();
      await newRows(page).getByText("hidden").waitFor();
      await confirmation(page, "Not in this list.").waitFor({ state: "detached" });
    }

    await page.getByRole("button", { name: "Older" }).click();
    await page.getByRole("button", { name: "Open partition 0 offset 0" }).waitFor();
    await send("from the second page");
    await newRows(page).getByText("from the second page").waitFor();

    // The table renders only the rows near the visible ones, so it must scroll to this one.
    for (const view of ["from=oldest&limit=100", "from=live"]) {
      await visit(page, `topics/paged/messages?produce=1&${view}`, "paged");
      await send(view);
      await newRows(page).getByText(view).waitFor();
    }
  });
});

test("records that are sent faster than the server responds keep their order, and stop at a failure", { timeout: 180_000 }, async (t) => {
  await create("fast");
  await withPage(t, { allow: /ERR_FAILED/ }, async (page) => {
    await visit(page, "topics/fast/messages?produce=1", "fast");
    const sendThree = async (answerFirst) => {
      const held = new Promise((resolve) => page.route(isSend, resolve, { times: 1 }));
      for (const value of ["a", "b", "c"]) {
        await field(page, "Value").fill(value);
        await page.keyboard.press("Control+Enter");
      }
      await answerFirst(await held);
    };

    await sendThree((route) => route.continue());
    await confirmation(page, "at offset 2.").waitFor();
    assert.deepEqual(await Promise.all([0, 1, 2].map(async (offset) => (await message("fast", offset)).value.data)), ["a", "b", "c"]);

    await sendThree((route) => route.abort());
    await produceForm(page).getByRole("alert").getByText("may or may not have been written. Canceled 2 later requests.").waitFor();
    assert.equal(await confirmation(page, "written").count(), 0);

    await page.keyboard.press("Control+Enter");
    await confirmation(page, "at offset 3.").waitFor();
    assert.equal(await produceForm(page).getByRole("alert").count(), 0);
  });
});

test("records keep their order if the form is closed and opened again during a slow send", { timeout: 180_000 }, async (t) => {
  await create("reopened");
  await withPage(t, {}, async (page) => {
    const send = async (value) => {
      await field(page, "Value").fill(value);
      await page.keyboard.press("Control+Enter");
    };
    await visit(page, "topics/reopened/messages?produce=1", "reopened");
    const held = new Promise((resolve) => page.route(isSend, resolve, { times: 1 }));
    await send("a");
    await send("b");
    await page.keyboard.press("Escape");
    await produceForm(page).waitFor({ state: "detached" });
    await page.getByRole("button", { name: "Produce", exact: true }).click();
    await send("c");
    await (await held).continue();

    await confirmation(page, "at offset 2.").waitFor();
    assert.deepEqual(await Promise.all([0, 1, 2].map(async (offset) => (await message("reopened", offset)).value.data)), ["a", "b", "c"]);
  });
});

test("every click sends a record, however quickly it follows", { timeout: 180_000 }, async (t) => {
  await create("clicks");
  await withPage(t, {}, async (page) => {
    await visit(page, "topics/clicks/messages?produce=1", "clicks");
    await field(page, "Value").fill("clicked");
    await produceForm(page).getByRole("button", { name: "Send 1 record" }).click({ clickCount: 10, delay: 20 });
    await field(page, "Value").fill("next");
    await page.keyboard.press("Control+Enter");
    await newRows(page).getByText("next").waitFor();
    assert.equal((await message("clicks", 10)).value.data, "next");
  });
});

test("the confirmation is in view when the list is below the form", { timeout: 180_000 }, async (t) => {
  await create("stacked");
  await withPage(t, {}, async (page) => {
    for (const [offset, [width, height]] of [
      [1024, 700],
      [683, 650],
      [390, 400],
    ].entries()) {
      await page.setViewportSize({ width, height });
      await visit(page, "topics/stacked/messages?produce=1", "stacked");
      await produceForm(page).getByRole("button", { name: "Send 1 record" }).click();
      const line = confirmation(page, `at offset ${offset}.`);
      await newRows(page).waitFor();
      const inView = await line.evaluate((e) => {
        const box = e.getBoundingClientRect();
        return e.contains(document.elementFromPoint(box.left + 30, box.top + 12));
      });
      await shot(page, `produced-${width}`);
      assert.ok(inView, `at ${width} by ${height}`);
    }
  });
});

test("a record that the broker rejects stays in the form, with the reason", { timeout: 180_000 }, async (t) => {
  await create("compacted", { "cleanup.policy": "compact" });
  await withPage(t, { allow: /status of 5/ }, async (page) => {
    await visit(page, "topics/compacted/messages?produce=1", "compacted");
    await field(page, "Value").fill("without a key");
    await page.keyboard.press("Control+Enter");
    await produceForm(page).getByRole("alert").waitFor();
    await shot(page, "produce-rejected");
    assert.equal(await field(page, "Value").inputValue(), "without a key");
  });
});

test("typed, empty and null keys are produced correctly", { timeout: 180_000 }, async (t) => {
  await create("keys");
  await withPage(t, {}, async (page) => {
    await visit(page, "topics/keys/messages?produce=1", "keys");
    const form = produceForm(page);
    const send = async (offset) => {
      await form.getByRole("button", { name: "Send 1 record" }).click();
      await confirmation(page, `at offset ${offset}.`).waitFor();
    };
    await field(page, "Value").fill("v");
    await field(page, "Key").click();
    await page.keyboard.type("typed");
    await assertCommand(form, /"key":"typed"/);
    await send(0);

    await field(page, "Key").fill("");
    await form.getByLabel("Send an empty key").check();
    await send(1);

    await form.getByLabel("Send an empty key").uncheck();
    await field(page, "Value").fill("");
    await send(2);

    await form.getByLabel("One record per line").check(); // a tombstone has no lines
    await form.getByLabel("Send a tombstone").check();
    await shot(page, "produce-null");
    await send(3);
    const sent = await Promise.all([0, 1, 2, 3].map((offset) => message("keys", offset)));
    assert.deepEqual(
      sent.map((m) => [m.key.data, m.key.null, m.value.data, m.value.null]),
      [
        ["typed", false, "v", false],
        ["", false, "v", false],
        ["", true, "", false],
        ["", true, "", true],
      ],
    );
  });
});

const binary = Buffer.from([0, 1, 0xff, 0xfe, 13, 10, 0xc3]);
const headers = [
  ["null", null],
  ["empty", Buffer.alloc(0)],
  ["binary", binary],
  ["text", Buffer.from("a\r\nb")],
];

/** Produces a record, then resends it through the form. act can edit the form first. */
async function editAndSend(t, topic, { key, value }, act) {
  await create(topic, { "max.message.bytes": "20000000" });
  const text = (b) => b?.toString("base64") ?? null;
  await callApi(`topics/${topic}/messages`, {
    messages: [
      {
        encoding: "base64",
        key: text(key) ?? undefined,
        value: text(value) ?? undefined,
        headers: headers.map(([name, b]) => ({ name, value: text(b) })),
      },
    ],
  });
  await withPage(t, {}, async (page) => {
    await visit(page, `topics/${topic}/messages?message=0-0`, topic);
    await page.getByRole("button", { name: "Edit and send…" }).click();
    const dialog = page.getByRole("dialog");
    await act?.(dialog, page);
    await shot(page, `edit-${topic}`);
    await dialog.getByRole("button", { name: "Send 1 record" }).click();
    await dialog.waitFor({ state: "detached" });
  });
  const m = await message(topic, 1);
  assert.deepEqual(
    m.headers.map((h) => [h.name, h.value.null]),
    headers.map(([name, b]) => [name, b === null]),
  );
  for (const [i, [name, b]] of headers.entries()) assert.deepEqual(await bytes(topic, 1, `header-${i}`), b ?? Buffer.alloc(0), name);
  return { key: m.key.null ? null : await bytes(topic, 1, "key"), value: m.value.null ? null : await bytes(topic, 1, "value") };
}

const long = Buffer.alloc(5 << 20, Buffer.from([0xff, 0, 0x41, 0xc3, 0x0a]));
const longText = Buffer.from("one line of é\r\n".repeat(40_000)); // exceeds the initial fetch size

for (const [name, key, value] of [
  ["binary", binary, binary],
  ["emptykey", Buffer.alloc(0), null],
  ["nullkey", null, Buffer.alloc(0)],
  ["megabytes", binary, long],
  ["longtext", Buffer.from("a\nb"), longText],
]) {
  test(`edit and send preserves an unedited record: ${name}`, { timeout: 180_000 }, async (t) => {
    assert.deepEqual(await editAndSend(t, name, { key, value }), { key, value });
  });
}

test("binary data is edited in hex, and only edited parts change", { timeout: 180_000 }, async (t) => {
  const sent = await editAndSend(t, "hex", { key: binary, value: Buffer.from("a\r\nb\r\n") }, async (dialog) => {
    const key = dialog.getByRole("textbox", { name: "Key", exact: true });
    assert.equal(await key.inputValue(), "00 01 ff fe 0d 0a c3");
    await key.fill("00 zz");
    await dialog.getByText("Invalid hex").waitFor();
    await key.fill("00 01 ff");
    const value = dialog.getByRole("textbox", { name: "Value", exact: true });
    await value.press("Control+End");
    await value.pressSequentially("c");
  });
  assert.deepEqual(sent, { key: Buffer.from([0, 1, 0xff]), value: Buffer.from("a\r\nb\r\nc") });
});

test("a key that is cleared in Edit and send is null", { timeout: 180_000 }, async (t) => {
  const sent = await editAndSend(t, "cleared", { key: Buffer.from("k"), value: Buffer.from("v") }, (dialog) =>
    dialog.getByRole("textbox", { name: "Key", exact: true }).fill(""),
  );
  assert.equal(sent.key, null);
});

test("a long text is loaded in full for editing", { timeout: 180_000 }, async (t) => {
  const sent = await editAndSend(t, "longedit", { key: null, value: longText }, async (dialog) => {
    await dialog.getByRole("group", { name: "Value" }).getByRole("button", { name: "Edit", exact: true }).click();
    const value = dialog.getByRole("textbox", { name: "Value", exact: true });
    await value.press("Control+End");
    await value.pressSequentially("!");
  });
  assert.deepEqual(sent.value, Buffer.concat([longText, Buffer.from("!")]));
});
