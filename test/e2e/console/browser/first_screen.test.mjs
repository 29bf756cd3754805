// Tests what a new cluster shows: Overview, the sidebar, and the pages that offer commands. The tests run in order.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertAccessible, assertFits, close, inTheme, settled, shot, themes, visit, withPage } from "./page.mjs";
import { run } from "./tool.mjs";

after(close);

const slow = { timeout: 180_000 };
const laptop = { axe: true, context: { viewport: { width: 1366, height: 768 }, reducedMotion: "reduce" } };

const main = ["Overview", "Brokers", "Topics", "Consumer groups"];
const sidebar = (page) => page.getByRole("navigation", { name: "Main navigation" });
const otherPages = (page) => sidebar(page).getByRole("button", { name: "Other pages" });

/** Returns the sidebar's entries between the logo and Learn, Documentation and Clusters. */
async function entries(page) {
  await otherPages(page).waitFor();
  return (await sidebar(page).getByRole("link").allInnerTexts()).map((text) => text.trim()).slice(1, -3);
}

async function assertAccessibleInBothThemes(page, name) {
  for (const theme of themes) {
    await inTheme(page, theme);
    await assertAccessible(page, `${name}, ${theme}`);
    await shot(page, `${name}-${theme}`);
  }
}

test("Overview of a cluster without topics fits a laptop and has no charts", slow, async (t) => {
  await withPage(t, laptop, async (page) => {
    await visit(page, "overview", "Overview");
    await page.getByText("From the broker's machine").waitFor();
    await settled(page);
    assert.equal(await page.getByRole("heading", { name: "Activity" }).count(), 0);
    assert.equal(await page.getByText(/advertises/).isVisible(), false);
    assert.ok(await page.evaluate(() => document.documentElement.scrollHeight <= innerHeight), "the page scrolls");
    await assertAccessibleInBothThemes(page, "first-screen");

    await page.getByText("Advertised listeners").click();
    await page.getByText(/advertises/).waitFor();
    await assertFits(page, "first-screen");
    await page.getByRole("link", { name: "Create a topic" }).click();
    await page.getByRole("dialog").waitFor();
  });
});

test("the sidebar has four entries, and the others are one click away", slow, async (t) => {
  await withPage(t, laptop, async (page) => {
    await visit(page, "overview", "Overview");
    assert.deepEqual(await entries(page), main);

    await otherPages(page).click();
    await sidebar(page).getByRole("link", { name: "Mirrors" }).click();
    await page.reload();
    await sidebar(page).getByRole("link", { name: "Transactions" }).waitFor(); // the choice is remembered
    await assertAccessibleInBothThemes(page, "other-pages");

    await otherPages(page).click();
    assert.deepEqual(await entries(page), [...main, "Mirrors"], "the current page is listed");

    await page.keyboard.press("Control+k");
    await page.getByRole("option", { name: /Quotas/ }).click();
    await page.getByRole("heading", { level: 1, name: "Quotas" }).waitFor();
  });
});

test("no entry of the sidebar moves when a feature turns out to be in use", slow, async (t) => {
  await run("configs", ["--alter", "--entity-type", "clients", "--entity-name", "greedy", "--add-config", "producer_byte_rate=1024"]);
  await run("client-metrics", ["--alter", "--name", "all", "--metrics", "*"]);
  await withPage(t, laptop, async (page) => {
    let respond;
    const allowed = new Promise((resolve) => {
      respond = resolve;
    });
    await page.route(/\/features$/, (route) => allowed.then(() => route.continue()));
    const places = () =>
      sidebar(page)
        .locator("a, button")
        .evaluateAll((all) => all.map((e) => `${e.textContent} at ${e.getBoundingClientRect().top}`));

    await visit(page, "overview", "Overview");
    await settled(page);
    const before = await places();
    respond();
    assert.deepEqual(await entries(page), [...main, "Client metrics", "Quotas"]);
    const now = await places();
    assert.deepEqual(
      before.filter((place) => !now.includes(place)),
      [],
    );
  });
});

test("the other pages are offered if the features are unknown", slow, async (t) => {
  await withPage(t, { allow: /ERR_FAILED/ }, async (page) => {
    await page.route(/\/features$/, (route) => route.abort());
    await visit(page, "overview", "Overview");
    assert.deepEqual(await entries(page), main);
  });
});

test("the charts appear with the first traffic", slow, async (t) => {
  await run("topics", ["--create", "--topic", "first"]);
  await withPage(t, laptop, async (page) => {
    await visit(page, "overview", "Overview");
    await page.getByText("No traffic or lag was recorded in this period.").waitFor();
    await run("console-producer", ["--topic", "first"], ["hello"]);
    await page.getByRole("img", { name: /^Records per second/ }).waitFor();
  });
});

test("the commands of Learn run in Docker if the console does", slow, async (t) => {
  await withPage(t, {}, async (page) => {
    await page.route(/\/connect$/, async (route) => {
      const connect = await (await route.fetch()).json();
      await route.fulfill({ json: { ...connect, docker: { container: "3f2a9c1b7d4e", flags: "-b kafka1:19092" } } });
    });
    await visit(page, "learn?step=failover", "Learn");
    await page.getByText("docker exec -ti 3f2a9c1b7d4e brolga topic describe mytopic -b kafka1:19092").waitFor();
    assert.equal(await page.getByText("brolga lab").count(), 0);
  });
});

test("the Table tab of a broker without a store links to the recipe", slow, async (t) => {
  await withPage(t, laptop, async (page) => {
    await visit(page, "topics/first/table", "first");
    const recipe = page.getByRole("link", { name: "the recipe" });
    await recipe.waitFor();
    await assertAccessibleInBothThemes(page, "table-no-store");
    await recipe.click();
    await page.waitForFunction(() => document.getElementById("in-containers")?.getBoundingClientRect().top < innerHeight);
  });
});
