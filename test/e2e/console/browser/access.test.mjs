// Tests the list of denials and the ACL presets.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertAccessible, assertCommand, assertFits, base, close, inTheme, shot, themes, withPage } from "./page.mjs";
import { run } from "./tool.mjs";

after(close);

const options = { axe: true, context: { reducedMotion: "reduce" } };

async function open(page, user, tab) {
  await page.goto(`${base}/clusters/brolga/access/${tab}`);
  await page.getByLabel("User", { exact: true }).fill(user);
  await page.getByLabel("Password", { exact: true }).fill("pw");
  await page.getByRole("button", { name: "Log in" }).click();
  await page.getByRole("heading", { level: 1, name: "Access" }).waitFor();
}

async function review(page, name) {
  for (const theme of themes) {
    await inTheme(page, theme);
    await assertAccessible(page, `${name}, ${theme}`);
    await shot(page, `${name}-${theme}`);
  }
}

const row = (page, text) => page.getByRole("table", { name: "Denials" }).getByRole("row").filter({ hasText: text });
const aclsOf = (user) => run("acls", ["--list", "--principal", `User:${user}`]);

test("viewing denials requires DESCRIBE, and fixing them ALTER", { timeout: 120_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await open(page, "app", "denials");
    await page.getByRole("alert").getByText("You need DESCRIBE on the cluster.").waitFor();
  });
  await withPage(t, {}, async (page) => {
    await open(page, "auditor", "denials");
    await row(page, "DESCRIBE on topic orders").getByTitle("You need ALTER on the cluster.").waitFor();
  });
});

test("the errors of a failing client are one click from the Overview", { timeout: 120_000 }, async (t) => {
  await withPage(t, options, async (page) => {
    await open(page, "root", "denials");
    const errors = page.getByRole("table", { name: "Client errors" });
    await run("topics", ["--create", "--topic", "profiles", "--config", "cleanup.policy=compact"]);
    const load = "--topic profiles --num-records 1 --record-size 10 --throughput -1";
    for (let i = 0; i < 3; i++) await run("producer-perf-test", load.split(" "));
    await page.goto(`${base}/clusters/brolga/overview`);
    await page.getByRole("main").getByText("Writes to topic profiles keep being rejected").first().waitFor();
    await shot(page, "failing-clients");
    await page.locator("dl > div").filter({ hasText: "Failing clients" }).getByRole("link").click();
    await errors.getByText("A record has no key").waitFor();
    await review(page, "client-errors");
    await page.goto(`${base}/clusters/brolga/topics/profiles`);
    await errors.getByText("A record has no key").waitFor();
    assert.equal(await errors.getByText("payroll").count(), 0);
    await shot(page, "topic-client-errors");
  });
});

test("the denials of all nodes are listed and can be resolved", { timeout: 180_000 }, async (t) => {
  await withPage(t, options, async (page) => {
    await open(page, "root", "denials");
    const [orders, payroll] = [row(page, "DESCRIBE on topic orders"), row(page, "DESCRIBE on topic payroll")];
    await orders.getByRole("cell", { name: "2", exact: true }).waitFor(); // one on each broker
    await row(page, "CREATE on topic invoices").getByText("CreateTopics request").waitFor(); // denied by the controller
    await payroll.getByText("Deny ALL on topic payroll for User:*.").waitFor();
    assert.equal(await row(page, "DESCRIBE on topic *").getByRole("button").count(), 0);
    assert.equal(await page.getByText("are missing").count(), 0);
    await review(page, "denials");
    await page.getByLabel("Hide console requests").check();
    await row(page, "brolga-console").first().waitFor({ state: "detached" });

    const dialog = page.getByRole("dialog");
    await orders.getByRole("button", { name: "Add ACL…" }).click();
    await dialog.getByLabel("Only from host 127.0.0.1").check();
    await dialog.getByText("User:app from 127.0.0.1 may DESCRIBE topic orders.").waitFor();
    await review(page, "denial-fix");
    assert.doesNotMatch(await aclsOf("app"), /orders/);
    await dialog.getByRole("button", { name: "Add", exact: true }).click();
    await orders.getByText("Now allowed").waitFor();
    assert.match(await aclsOf("app"), /name=orders.*host=127.0.0.1, operation=DESCRIBE, permissionType=ALLOW/s);

    await payroll.getByRole("button", { name: "Remove ACL…" }).click();
    await dialog.getByRole("button", { name: "Remove", exact: true }).click();
    await payroll.getByRole("button", { name: "Add ACL…" }).click();
    await dialog.getByRole("button", { name: "Use a preset…" }).click();
    await dialog.getByText("3 ACLs will be added.").waitFor();
    await dialog.getByRole("button", { name: "Add ACLs" }).click();
    await payroll.getByText("Now allowed").waitFor();
    await assertFits(page, "denials");
  });
});

test("a preset previews and creates the ACLs of kafka-acls", { timeout: 120_000 }, async (t) => {
  await withPage(t, options, async (page) => {
    await open(page, "root", "acls");
    await page.getByRole("button", { name: "Allow a producer or consumer…" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Principal").fill("shop");
    await dialog.getByLabel("Preset", { exact: true }).selectOption("both");
    await dialog.getByLabel("Pattern type").selectOption("PREFIXED");
    await dialog.getByLabel("Topics").fill("shop.");
    await dialog.getByLabel("Group").fill("shop-");
    await dialog.getByLabel("Transactional ID").fill("shop-tx");
    await dialog.getByLabel("Allow IDEMPOTENT_WRITE").check();
    await dialog.getByText("8 ACLs will be added.").waitFor();
    await review(page, "preset");
    const args = "--producer --consumer --topic shop. --group shop- --transactional-id shop-tx";
    await assertCommand(dialog, `brolga acl create --principal User:shop ${args} --prefixed`);
    await dialog.getByRole("button", { name: "Add ACLs" }).click();
    await page.getByText("8 ACLs were added for User:shop.").waitFor();
    await run("acls", [
      "--add",
      "--allow-principal",
      "User:tool",
      ...args.split(" "),
      "--idempotent",
      "--resource-pattern-type",
      "prefixed",
    ]);
    const lines = async (user) => (await aclsOf(user)).replaceAll(`User:${user}`, "").split("\n").sort();
    assert.deepEqual(await lines("shop"), await lines("tool"));
  });
});

test("roles are managed, and explain access", { timeout: 180_000 }, async (t) => {
  await run("acls", ["--add", "--allow-principal", "Role:finance", "--operation", "Read", "--topic", "ledger"]);
  await withPage(t, options, async (page) => {
    await open(page, "root", "roles");
    const dialog = page.getByRole("dialog");
    const remove = page.getByRole("button", { name: "Remove Group:staff from finance" });
    await page.getByRole("button", { name: "Add member" }).click();
    await dialog.getByLabel("Role", { exact: true }).fill("finance");
    await dialog.getByLabel("Member", { exact: true }).fill("Group:staff");
    await dialog.getByRole("button", { name: "Add", exact: true }).click();
    await remove.waitFor();
    await review(page, "roles");

    await page.goto(`${base}/clusters/brolga/access?name=ledger&operation=READ&user=ada`);
    await page.getByText("Access also depends on the groups").waitFor();
    await page.getByLabel("Groups", { exact: true }).fill("staff");
    await page.getByText("member of Role:finance through Group:staff").waitFor();
    await shot(page, "roles-explained");

    await page.goto(`${base}/clusters/brolga/access/roles`);
    await remove.click();
    await dialog.getByRole("button", { name: "Remove", exact: true }).click();
    await page.getByText("no members").waitFor();
  });
});
