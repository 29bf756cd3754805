// Tests producing records: input is sent as typed, and unedited parts are preserved.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertCommand, base, close, shot, visit, withPage } from "./page.mjs";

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

const create = (name, configs = {}) => callApi("topics", { name, partitions: 1, replicationFactor: 1, configs });
const bytes = async (topic, offset, part) =>
  Buffer.from(await (await callApi(`topics/${topic}/messages/0/${offset}/${part}`)).arrayBuffer());
const message = async (topic, offset) => (await callApi(`topics/${topic}/messages/0/${offset}`)).json();

test("typed, empty and null keys are produced correctly", { timeout: 180_000 }, async (t) => {
  await create("keys");
  await withPage(t, {}, async (page) => {
    await visit(page, "topics/keys/messages?produce=1", "keys");
    const dialog = page.getByRole("dialog");
    const key = dialog.getByRole("textbox", { name: "Key", exact: true });
    const padding = await dialog.getByRole("combobox", { name: "Send an empty key as" }).evaluate((e) => getComputedStyle(e).paddingRight);
    assert.ok(Number.parseFloat(padding) > 20, `a padding of ${padding} leaves no room for the arrow`);
    const send = async () => {
      await dialog.getByRole("button", { name: "Send 1 record" }).click();
      await dialog.waitFor({ state: "detached" });
    };
    await dialog.getByRole("textbox", { name: "Value", exact: true }).fill("v");
    await key.click();
    await page.keyboard.type("typed");
    await assertCommand(dialog, /"key":"typed"/);
    await send();

    await page.getByRole("button", { name: "Produce", exact: true }).click();
    await key.fill("");
    await dialog.getByRole("combobox", { name: "Send an empty key as" }).selectOption("empty");
    await send();
    await page.getByRole("button", { name: "Produce", exact: true }).click();
    await dialog.getByRole("combobox", { name: "Send an empty key as" }).selectOption("null");
    await dialog.getByRole("textbox", { name: "Value", exact: true }).fill("");
    await dialog.getByRole("combobox", { name: "Send an empty value as" }).selectOption("null");
    await shot(page, "produce-null");
    await send();
    const sent = await Promise.all([0, 1, 2].map((offset) => message("keys", offset)));
    assert.deepEqual(
      sent.map((m) => [m.key.data, m.key.null, m.value.data, m.value.null]),
      [
        ["typed", false, "v", false],
        ["", false, "v", false],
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

test("a long text is loaded in full for editing", { timeout: 180_000 }, async (t) => {
  const sent = await editAndSend(t, "longedit", { key: null, value: longText }, async (dialog) => {
    await dialog.getByRole("group", { name: "Value" }).getByRole("button", { name: "Edit", exact: true }).click();
    const value = dialog.getByRole("textbox", { name: "Value", exact: true });
    await value.press("Control+End");
    await value.pressSequentially("!");
  });
  assert.deepEqual(sent.value, Buffer.concat([longText, Buffer.from("!")]));
});
