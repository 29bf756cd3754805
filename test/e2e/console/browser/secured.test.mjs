// Tests a cluster with authentication and ACLs.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import {
  assertAccessible,
  assertCommand,
  assertFits,
  base,
  close,
  produceForm,
  inTheme,
  settled,
  shot,
  themes,
  visit,
  withPage,
} from "./page.mjs";

after(close);

const place = (at) => `/clusters/brolga/${at}`;

async function logIn(page, user, password) {
  page.setDefaultTimeout(20_000); // fail on the locator before the test times out
  await page.getByLabel("User", { exact: true }).fill(user);
  await page.getByLabel("Password", { exact: true }).fill(password);
  await page.getByRole("button", { name: "Log in" }).click();
}

/** Logs in and waits for completion, because navigating earlier would abort the request. */
async function enter(page, user, password) {
  await logIn(page, user, password);
  await page.getByRole("button", { name: "Log out" }).waitFor();
}

const topics = (page) => page.getByRole("table", { name: "Topics" }).getByRole("link").allTextContents();

test("each user sees only authorized topics", { timeout: 90_000 }, async (t) => {
  await withPage(t, { axe: true, context: { reducedMotion: "reduce" } }, async (page) => {
    await page.goto(`${base}${place("topics")}`);
    await page.getByRole("button", { name: "Log in" }).waitFor();
    for (const theme of themes) {
      await inTheme(page, theme);
      await assertAccessible(page, `login, ${theme}`);
      await shot(page, `login-${theme}`);
    }
    await logIn(page, "ada", "wrong");
    await page.getByRole("alert").getByText("Invalid user name or password.").waitFor();
    await logIn(page, "ada", "pw");
    await page.getByRole("link", { name: "orders", exact: true }).waitFor();
    assert.deepEqual(await topics(page), ["orders"]);
    await page.getByRole("button", { name: "Log out" }).click();
    await page.getByRole("button", { name: "Log in" }).waitFor();
    await logIn(page, "root", "pw");
    await page.getByRole("link", { name: "tail", exact: true }).waitFor();
    assert.deepEqual(await topics(page), ["orders", "tail"]);
  });
});

test("the data flow hides the topics, groups and clients of other users", { timeout: 90_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await page.goto(base);
    await enter(page, "ada", "pw");
    await visit(page, place("data-flow?view=list"), "Data flow");
    await page.getByText("Clients of other users").waitFor();
    const response = await page.request.get(`${base}/api/v1${place("data-flow")}?internal=true`);
    assert.equal(response.status(), 200);
    assert.doesNotMatch(await response.text(), /tail|Pizza|ANONYMOUS|"kgo"/);
    const graph = await page.request.get(`${base}/api/v1${place("data-flow")}?internal=true&graph=true`);
    assert.equal(graph.status(), 200);
    assert.doesNotMatch(await graph.text(), /tail|Pizza|ANONYMOUS|"kgo"/);
    await shot(page, "data-flow-restricted");
  });
});

test("denied actions are disabled and name the missing ACL", { timeout: 90_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await page.goto(base);
    await enter(page, "ada", "pw");
    await visit(page, place("topics/orders/messages"), "orders");
    await page.getByText("You need WRITE on topic orders.").waitFor();
    assert.equal(await page.getByRole("button", { name: "Produce", exact: true }).isDisabled(), true);
    await page.getByRole("button", { name: "More" }).click();
    assert.equal(await page.getByRole("menuitem", { name: /^Purge.*You need DELETE on topic orders/ }).isDisabled(), true);

    await visit(page, place("topics/orders/messages?produce=1"), "orders");
    await produceForm(page).getByText("You need WRITE on topic orders.").waitFor();
    assert.equal(await produceForm(page).getByRole("button", { name: "Send 1 record" }).isDisabled(), true);
  });
});

test("only a user with ALTER is offered to add a cluster", { timeout: 90_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    const add = page.getByRole("button", { name: "Add cluster" });
    await page.goto(`${base}/clusters`);
    await enter(page, "ada", "pw");
    await page.getByText("You need ALTER on this cluster to add other clusters.").waitFor();
    assert.equal(await add.count(), 0);

    await page.getByRole("button", { name: "Log out" }).click();
    await enter(page, "root", "pw");
    await visit(page, "/clusters", "Clusters");
    await add.waitFor();
  });
});

test("a console with a restricted user's credentials does not reach the internal listener", { timeout: 90_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    const url = process.env.RESTRICTED_CONSOLE_URL;
    await page.goto(`${url}/clusters`);
    await page.getByText("the console's credentials need ALTER").waitFor();
    assert.equal(await page.getByRole("button", { name: "Add cluster" }).count(), 0);

    const data = { name: "again", bootstrapServers: [process.env.BOOTSTRAP] };
    assert.equal((await page.request.post(`${url}/api/v1/clusters`, { data })).status(), 403);
    assert.equal((await page.request.get(`${url}/api/v1/clusters/again/topics`)).status(), 404);
  });
});

const pages = [
  ["access", "access?name=orders", "Access", "User:ada"],
  ["acls", "access/acls", "Access", "User:ada"],
  ["users", "access/users", "Access", "ada"],
  ["topic-access", "topics/orders/access", "orders", "User:ada"],
];

test("the Access pages are accessible in both themes, on a phone and at 400% zoom", { timeout: 90_000 }, async (t) => {
  await withPage(t, { axe: true, context: { reducedMotion: "reduce" } }, async (page) => {
    await page.goto(base);
    await enter(page, "root", "pw");
    for (const [name, at, heading, text] of pages) {
      await page.setViewportSize({ width: 1400, height: 860 });
      await visit(page, place(at), heading);
      await page.getByRole("cell", { name: text, exact: true }).first().waitFor();
      await settled(page);
      for (const theme of themes) {
        await inTheme(page, theme);
        await assertAccessible(page, `${name}, ${theme}`);
        await shot(page, `${name}-${theme}`);
      }
      await inTheme(page, "light");
      await assertFits(page, name);
    }
  });
});

test("an ACL can be added, checked and removed", { timeout: 90_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await page.goto(base);
    await enter(page, "root", "pw");
    await visit(page, place("access/acls"), "Access");
    await page.getByRole("button", { name: "Add ACL" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Principal", { exact: true }).fill("bob");
    await dialog.getByLabel("Name", { exact: true }).fill("tail");
    await assertCommand(dialog, /acl create --principal User:bob --operation read --topic tail -b \S+ --command-config client.properties$/);
    await dialog.getByRole("button", { name: "Add", exact: true }).click();
    const remove = page.getByRole("button", { name: "Remove ALLOW READ for User:bob on tail" });
    await remove.waitFor();

    const verdict = (user) => page.getByRole("table", { name: "Authorization results" }).getByRole("row").filter({ hasText: user });
    await visit(page, place("topics/tail/access"), "tail");
    await verdict("User:bob").getByText("allowed").waitFor();
    await verdict("User:root").getByText("is listed in super.users").waitFor();
    await verdict("User:bob").getByText("Matching ACL: User:bob may READ topic tail.").waitFor();
    await page.getByLabel("Principal", { exact: true }).fill("ada");
    await verdict("User:ada").getByText("ACLs exist for topic tail, but none allows this operation.").waitFor();

    await visit(page, place("access/acls"), "Access");
    await remove.click();
    await dialog.getByRole("button", { name: "Remove", exact: true }).click();
    await remove.waitFor({ state: "detached" });
  });
});

test("changing a password logs the user out", { timeout: 90_000 }, async (t) => {
  await withPage(t, {}, async (page, context) => {
    await page.goto(base);
    await enter(page, "root", "pw");
    await visit(page, place("access/users"), "Access");
    const dialog = page.getByRole("dialog");
    const setPassword = async (button, name, password) => {
      await page.getByRole("button", { name: button }).click();
      if (name) await dialog.getByLabel("Name", { exact: true }).fill(name);
      await dialog.getByLabel("Password", { exact: true }).fill(password);
      await assertCommand(dialog, /brolga user (create|set-password) /);
      await dialog.locator("button[type=submit]").click();
      await dialog.waitFor({ state: "detached" });
    };
    await setPassword("Create user", "eve", "first");
    const other = await (await context.browser().newContext()).newPage();
    t.after(() => other.context().close());
    await other.goto(base);
    await enter(other, "eve", "first");
    await setPassword("Change password for eve", "", "second");
    await other.getByRole("button", { name: "Log in" }).waitFor();
    await enter(other, "eve", "second");
    await page.getByRole("button", { name: "Delete eve" }).click();
    await dialog.getByRole("button", { name: "Delete", exact: true }).click();
    await other.getByRole("button", { name: "Log in" }).waitFor();
  });
});

test("the next user of a tab does not see the previous one's draft", { timeout: 90_000 }, async (t) => {
  await withPage(t, {}, async (page, context) => {
    const value = produceForm(page).getByLabel("Value", { exact: true });
    await page.goto(`${base}${place("topics/orders/messages?produce=1")}`);
    await enter(page, "root", "pw");
    await value.fill("unsent");
    await page.reload();
    assert.equal(await value.inputValue(), "unsent");

    // The session ends without a logout, as when it expires.
    await context.clearCookies();
    await page.reload();
    await enter(page, "ada", "pw");
    assert.equal(await value.inputValue(), "");

    await page.getByRole("button", { name: "Log out" }).click();
    await page.getByRole("button", { name: "Log in" }).waitFor();
    assert.doesNotMatch(await page.evaluate(() => JSON.stringify([localStorage, sessionStorage])), /unsent/);
  });
});
