// Tests the tutorial: steps detect actions taken in the console or on the command line, and explain the results.
import assert from "node:assert/strict";
import { once } from "node:events";
import { after, test } from "node:test";
import { murmur2 } from "./murmur2.mjs";
import { close, produceForm, shot, visit, withPage } from "./page.mjs";
import { interrupt, killTools, offered, run, tool } from "./tool.mjs";

after(close);
after(killTools);

const slow = { timeout: 180_000 };
const topic = "mytopic";
const key = "my key";

const open = (page, name) =>
  page
    .getByRole("button", { name: new RegExp(name) })
    .first()
    .click();
const waitForCompleted = (page, n) => page.getByText(`${n} of 7 done`).waitFor(slow);
const explanation = async (page) =>
  await page
    .getByRole("region", { name: "Result" })
    .or(page.locator("section", { has: page.getByRole("heading", { name: "Result" }) }))
    .first()
    .innerText();
const keyed = (from, n) => Array.from({ length: n }, (_, i) => `${key}:${from + i}`);
const consume = () => tool("console-consumer", ["--topic", topic, "--group", "Pizza", "--from-beginning"]);
const send = (lines) => run("console-producer", ["--topic", topic, "--property", "parse.key=true", "--property", "key.separator=:"], lines);

test("steps detect a topic and records created in the console", { timeout: 150_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "learn", "Learn");
    await waitForCompleted(page, 0);
    await page.getByRole("link", { name: "open the form" }).click();
    const create = page.getByRole("dialog");
    await create.getByLabel("Name", { exact: true }).fill(topic);
    await create.getByLabel("Partitions", { exact: true }).fill("5");
    await create.getByRole("button", { name: "Create", exact: true }).click();
    await page.getByRole("heading", { level: 1, name: topic }).waitFor();

    await page.getByRole("link", { name: "Learn", exact: true }).click();
    await waitForCompleted(page, 1);
    await open(page, "Produce without a key");
    await page.getByRole("link", { name: "produce here" }).click();
    const produce = produceForm(page);
    await produce.getByRole("textbox", { name: "Value", exact: true }).fill("hello");
    await produce.getByLabel("Copies").fill("10");
    await produce.getByRole("button", { name: "Send 10 records" }).click();
    await page.getByText("10 records written to partitions 0, 1, 2, 3, 4.").waitFor();

    await page.getByRole("link", { name: "Learn", exact: true }).click();
    await waitForCompleted(page, 2);
    await open(page, "Produce without a key");
    assert.equal((await explanation(page)).match(/Partition \d\s+2\b/g)?.length, 5, "two in each of five");

    await open(page, "Read from the beginning");
    await page.getByRole("link", { name: "records, oldest first" }).click();
    await page.getByRole("table", { name: "Records" }).getByText("hello").first().waitFor();
    await page.getByRole("link", { name: "Learn", exact: true }).click();
    await waitForCompleted(page, 3);
  });
});

test("a completed step stays open until the user continues", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "learn?topic=stays", "Learn");
    await page.getByRole("heading", { level: 2, name: "Create a topic" }).waitFor();
    await run("topics", ["--create", "--topic", "stays", "--partitions", "5"]);
    await waitForCompleted(page, 1);
    await page.getByRole("heading", { level: 2, name: "Create a topic" }).waitFor();
    await page.getByText("has 5 partitions").waitFor();
    await page.getByRole("button", { name: "Next: Produce without a key" }).click();
    await page.getByRole("heading", { level: 2, name: "Produce without a key" }).waitFor();
  });
});

test("the key step explains the partition of records produced by the CLI", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "learn?step=key", "Learn");
    await send(keyed(0, 10));
    await waitForCompleted(page, 3); // producing does not complete the read step
    await page.getByRole("heading", { level: 2, name: "Produce with a key" }).waitFor(); // the completed step stays open
    const hash = murmur2(key);
    const positive = hash & 0x7fffffff;
    assert.equal(String(positive % 5), process.env.KEY_PARTITION, "two partitioners agree");
    const text = await explanation(page);
    assert.match(text, new RegExp(`All of them are in partition ${process.env.KEY_PARTITION}`));
    assert.ok(text.includes("murmur2") && text.includes(String(positive % 5)), text);
    await page.getByText("Show the calculation").click();
    await page
      .getByText(`${hash} as a signed integer, or ${positive} with the sign bit cleared. Modulo 5, that is partition ${positive % 5}.`)
      .waitFor();
    assert.ok((await page.getByRole("table", { name: "murmur2 steps" }).getByRole("row").count()) >= 4); // the header and one row per step
    await shot(page, "learn-key-light");
  });
});

test("steps detect a group and its lag", { timeout: 240_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "learn?step=group", "Learn");
    const first = consume();
    await waitForCompleted(page, 5);
    await page.getByText(/The group is Stable, with 1 member\./).waitFor(slow);
    await page.getByText(/add up to 20,/).waitFor(slow); // after the next commit
    await interrupt(first);

    await open(page, "Build up and drain lag");
    await send(keyed(10, 7));
    await page.getByText("is now 7. The recent maximum was 7.").waitFor(slow);
    const second = consume();
    await waitForCompleted(page, 6);
    await page.getByText("is now 0. The recent maximum was 7.").waitFor(slow);
    await interrupt(second);

    // A completed step stays completed when the lag grows again.
    await send(keyed(17, 3));
    await page.getByText("is now 3.").waitFor(slow);
    await waitForCompleted(page, 6);
  });
});

test("the command of each step does what the step asks for", { timeout: 240_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, `learn?topic=typed&group=${encodeURIComponent("it's mine")}`, "Learn");
    const start = async (step, lines) => {
      await open(page, step);
      await page.getByRole("heading", { level: 2, name: step }).waitFor();
      return offered(await page.locator("code", { hasText: /^brolga .* -b / }).innerText(), lines);
    };
    const output = async (step, lines) => {
      const process_ = await start(step, lines);
      const [text, [code]] = await Promise.all([process_.stdout.toArray(), once(process_, "close")]);
      assert.equal(code, 0, step);
      return text.join("");
    };
    await output("Create a topic");
    await waitForCompleted(page, 1);
    await output("Produce without a key", Array(10).fill("hello"));
    await waitForCompleted(page, 2);
    await output("Produce with a key", keyed(0, 10));
    await waitForCompleted(page, 3);
    assert.equal((await output("Read from the beginning")).trim().split("\n").length, 20);
    const member = await start("Read as a group");
    await page.getByText(/The group is Stable, with 1 member\./).waitFor(slow);
    await page.getByText(/add up to 20,/).waitFor(slow);
    assert.match(await output("Build up and drain lag"), /typed/);
    await interrupt(member);
    assert.match(await output("Stop a broker"), /IN-SYNC/);
  });
});
