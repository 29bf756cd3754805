// Tests the screens of the lab other than the produce form: creating a topic, a group's page, and the way to them.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, test } from "node:test";
import { assertAccessible, base, close, inTheme, shot, themes, visit, withPage } from "./page.mjs";
import { run } from "./tool.mjs";

after(close);

/** Submits the dialog that creates a topic, and returns the configs of its request. */
async function create(page, name) {
  await page.getByLabel("Name", { exact: true }).fill(name);
  const request = page.waitForRequest((r) => r.method() === "POST" && r.url().endsWith("/topics"));
  await page.getByRole("button", { name: "Create", exact: true }).click();
  await page.getByRole("heading", { level: 1, name }).waitFor();
  return (await request).postDataJSON().configs;
}

test("Create topic shows the cluster's defaults, and sets only what is changed", { timeout: 180_000 }, async (t) => {
  await withPage(t, { axe: true }, async (page) => {
    const retention = page.getByRole("textbox", { name: "Retention" });
    const policy = page.getByLabel("Cleanup policy");
    const minIsr = page.getByLabel("Minimum in-sync replicas");
    await visit(page, "topics?create=1", "Topics");
    await retention.and(page.getByPlaceholder("3 days (default)")).waitFor();
    assert.equal(await minIsr.getAttribute("placeholder"), "1 (default)");
    assert.deepEqual(await policy.locator("option").allTextContents(), ["compact,delete (default)", "delete", "compact"]);
    await policy.selectOption("compact");
    await policy.selectOption({ index: 0 });
    assert.deepEqual(await create(page, "plain"), {});

    await visit(page, "topics?create=1", "Topics");
    await retention.and(page.getByPlaceholder("3 days (default)")).fill("72 hours");
    await minIsr.fill("1");
    await page.getByRole("button", { name: "Add config" }).click();
    await page.getByLabel("Config", { exact: true }).selectOption("compression.type");
    await page.getByLabel("Value of compression.type").selectOption("producer");
    assert.deepEqual(await create(page, "retyped"), { "compression.type": "producer" });

    await visit(page, "topics?create=1", "Topics");
    await page.getByLabel("Name", { exact: true }).fill("tuned");
    await minIsr.fill("2");
    await page.getByText("min.insync.replicas is 2 but the replication factor is 1.").waitFor();
    await retention.fill("6 M");
    await page.getByText("Enter a time with its unit").waitFor();
    await retention.fill("7");
    await page.getByText("Enter a time with its unit").waitFor();
    assert.ok(await page.getByRole("button", { name: "Create", exact: true }).isDisabled());
    await assertAccessible(page, "a retention without a unit");
    await retention.fill("12 hours");
    await policy.selectOption("delete");
    assert.deepEqual(await create(page, "tuned"), { "retention.ms": "43200000", "cleanup.policy": "delete", "min.insync.replicas": "2" });
  });
});

test("Create topic invents no defaults if the cluster does not tell them", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await page.route("**/topic-defaults", (route) =>
      route.fulfill({ json: { brokers: 1, partitions: 0, replicationFactor: 0, configs: [] } }),
    );
    await visit(page, "topics?create=1", "Topics");
    await page.getByText("at most 1").waitFor();
    assert.equal(await page.getByPlaceholder("Cluster default").count(), 4);
    assert.equal(await page.getByLabel("Cleanup policy").locator("option:checked").textContent(), "Cluster default");
  });
});

test("a group's page starts with its offsets, and says once that it has no members", { timeout: 180_000 }, async (t) => {
  await run("topics", ["--create", "--topic", "mailbox", "--partitions", "1", "--config", "cleanup.policy=delete"]);
  for (const group of ["Pizza", "Donuts"])
    await run("consumer-groups", ["--reset-offsets", "--group", group, "--topic", "mailbox", "--to-earliest", "--execute"]);
  await withPage(t, { axe: true, context: { viewport: { width: 1366, height: 768 } } }, async (page) => {
    await visit(page, "groups/Pizza", "Pizza");
    const lag = page.getByRole("definition").first();
    await lag.getByText("0", { exact: true }).waitFor();
    await run("console-producer", ["--topic", "mailbox"], ["one"]);
    await lag.getByText("1", { exact: true }).waitFor();

    assert.equal(await lag.innerText(), "1"); // without a trend
    assert.equal(await page.getByRole("main").getByRole("heading", { level: 2 }).first().innerText(), "Offsets");
    assert.deepEqual((await page.getByRole("main").innerText()).match(/no (active )?members/gi), ["no members"]);

    // The lag must grow between two samples, and which records the first one includes is a matter of timing.
    while (!(await lag.getByText("growing").isVisible())) {
      await run("console-producer", ["--topic", "mailbox"], ["more"]);
      await page.waitForTimeout(1000);
    }
    for (const theme of themes) {
      await inTheme(page, theme);
      await assertAccessible(page, `a growing lag, ${theme}`);
      await shot(page, `group-growing-${theme}`);
    }
  });
});

test("groups cannot be deleted while Select all loads, which can fail or be canceled", { timeout: 180_000 }, async (t) => {
  await withPage(t, { allow: /ERR_FAILED/ }, async (page) => {
    const remove = page.getByRole("button", { name: "Delete…" });
    const selectAll = async () => {
      const held = new Promise((resolve) => page.route(/\/api\/.*\/groups\?/, resolve, { times: 1 }));
      await page.getByRole("checkbox", { name: "Select Pizza" }).check();
      await page.getByRole("button", { name: "Select all 2" }).click();
      return held;
    };
    await visit(page, "groups", "Consumer groups");

    const failing = await selectAll();
    assert.ok(await remove.isDisabled());
    await failing.abort();
    await page.getByText("Failed to select all groups").waitFor();
    await page.getByText("1 group selected").waitFor();

    await selectAll();
    const canceled = page.waitForEvent("requestfailed");
    await page.getByRole("button", { name: "Clear selection" }).click();
    await canceled;

    await (await selectAll()).continue();
    await page.getByText("2 groups selected").waitFor();
    assert.ok(await remove.isEnabled());
  });
});

test("Learn stops a broker with a command that fits our Compose file and the course's", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "learn", /Learn/);
    await page.getByRole("button", { name: "Stop a broker" }).click();
    const command = await page.locator("code", { hasText: /^docker .*stop/ }).textContent();
    const [, file, service] = command.match(/^docker compose -f (\S+) stop (\S+)$/);
    for (const directory of [".", "deploy/zookeeper-era"]) {
      assert.match(readFileSync(new URL(`../../../../${directory}/${file}`, import.meta.url), "utf8"), new RegExp(`^  ${service}:$`, "m"));
    }
  });
});

test("an address may end in a slash, or name only the cluster", { timeout: 180_000 }, async (t) => {
  const cluster = `/clusters/${(await (await fetch(`${base}/api/v1/meta`)).json()).defaultCluster}`;
  await withPage(t, {}, async (page) => {
    await visit(page, `${cluster}/`, "Overview");
    await visit(page, cluster, "Overview");
    await visit(page, "/clusters/", "Clusters");
    await visit(page, "docs/use/console/", /console/);
    await visit(page, `${cluster}//groups/Pizza/`, "Pizza");
    await visit(page, "topics/mailbox/config/?q=a", "mailbox");
    assert.equal(page.url(), `${base}${cluster}/topics/mailbox/config?q=a`);
    assert.equal(await page.getByRole("link", { name: "Config", exact: true }).getAttribute("aria-current"), "page");
  });
});
