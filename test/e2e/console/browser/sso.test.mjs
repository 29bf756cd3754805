// Tests single sign-on with a third-party identity provider. See provider.mjs.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { assertAccessible, base, close, inTheme, shot, themes, withPage } from "./page.mjs";

after(close);

const issuer = process.env.ISSUER;
const button = (page, name) => page.getByRole("button", { name, exact: true });
const signOnButton = (page) => button(page, "Continue with single sign-on");
const topics = (page) => page.getByRole("table", { name: "Topics" }).getByRole("link").allTextContents();

async function signOn(page, user) {
  await signOnButton(page).click();
  await page.getByPlaceholder("Enter any login").fill(user);
  await page.getByPlaceholder("and password").fill("any");
  await button(page, "Sign-in").click();
  await button(page, "Continue").click();
  await button(page, "Log out").waitFor();
}

const refreshes = async (user) => (await (await fetch(`${issuer}/test/refreshes`)).json())[user] ?? 0;

for (const url of new Set([base, process.env.STANDALONE_URL])) {
  const kind = url === process.env.STANDALONE_URL ? "standalone" : "embedded";
  test(`${kind}: each user has their own permissions, across token refreshes`, { timeout: 180_000 }, async (t) => {
    await withPage(t, {}, async (page) => {
      const start = `${url}/clusters/brolga/topics?q=r`;
      await page.goto(start);
      await signOnButton(page).waitFor();
      assert.equal(await page.getByLabel("Password").count(), kind === "embedded" ? 1 : 0);
      const before = await refreshes("ada");
      await signOn(page, "ada");
      assert.equal(page.url(), start);
      while ((await refreshes("ada")) < before + 2) await setTimeout(250); // the first token has expired by then
      await page.goto(`${url}/clusters/brolga/topics`);
      await page.getByRole("link", { name: "orders", exact: true }).waitFor();
      assert.deepEqual(await topics(page), ["orders"]);
      await page.getByRole("link", { name: "orders", exact: true }).click();
      await page.getByText("order-199").first().waitFor();
      await page.getByText("You need WRITE on topic orders.").waitFor();
      assert.doesNotMatch(
        await page.evaluate(() => document.cookie + JSON.stringify([localStorage, sessionStorage])),
        /eyJ|brolga_session/,
      );

      await button(page, "Log out").click();
      await button(page, "Yes, sign me out").click();
      await signOn(page, "root"); // the provider asks for a user again
      await page.goto(`${url}/clusters/brolga/topics`);
      await page.getByRole("link", { name: "tail", exact: true }).waitFor();
      assert.deepEqual(await topics(page), ["orders", "tail"]);
    });
  });
}

test("a user who is disabled at the provider is logged out", { timeout: 120_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await page.goto(base);
    await signOn(page, "eve");
    await fetch(`${issuer}/test/disable?user=eve`);
    await signOnButton(page).waitFor();
  });
});

test("a canceled login and a forged callback show an error", { timeout: 120_000 }, async (t) => {
  await withPage(t, { axe: true, context: { reducedMotion: "reduce" } }, async (page) => {
    await page.goto(base);
    await signOnButton(page).click();
    await page.getByRole("link", { name: "[ Cancel ]" }).click();
    await page.getByRole("alert").getByText("access_denied").waitFor();
    for (const theme of themes) {
      await inTheme(page, theme);
      await assertAccessible(page, `single sign-on, ${theme}`);
      await shot(page, `sso-${theme}`);
    }
    await page.goto(`${base}/oidc/callback?state=forged&error=x&error_description=Call+this+number`);
    await page.getByRole("alert").getByText("belongs to a different login").waitFor();
    assert.doesNotMatch(await page.content(), /Call this number/);
  });
});
