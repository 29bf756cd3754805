// Tests keyboard navigation.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { close, visit, withPage } from "./page.mjs";

after(close);

const focused = (page) =>
  page.evaluate(
    () =>
      document.activeElement?.getAttribute("aria-label") || document.activeElement?.textContent?.trim() || document.activeElement?.tagName,
  );

/** Waits until the name of the focused element matches. */
async function focusOn(page, name) {
  const until = Date.now() + 10_000;
  while (!name.test(await focused(page))) {
    assert.ok(Date.now() < until, `the focus is on ${await focused(page)}, not on ${name}`);
    await page.waitForTimeout(20);
  }
}

test("the console can be navigated by keyboard", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "overview", "Overview");
    await page.keyboard.press("Tab");
    await focusOn(page, /^Skip to content$/);
    await page.keyboard.press("Enter");
    await page.waitForFunction(() => document.activeElement.id === "main");

    await Promise.all([page.keyboard.press("g"), page.keyboard.press("t")]); // a sequence times out after one second
    await page.getByRole("heading", { level: 1, name: "Topics" }).waitFor();
    await page.getByRole("searchbox").waitFor();
    await page.keyboard.press("/");
    await page.keyboard.type("orders");
    await page.getByRole("link", { name: "orders", exact: true }).waitFor();

    await page.keyboard.press("Control+k");
    await focusOn(page, /^Go to$/);
    await page.keyboard.type("billing");
    await page.getByRole("option", { name: /billing/ }).waitFor();
    await page.keyboard.press("Enter");
    await page.getByRole("heading", { level: 1, name: "billing" }).waitFor();

    await page.getByRole("button", { name: "More" }).focus();
    await page.keyboard.press("Enter");
    await focusOn(page, /Set wait limit/);
    await page.keyboard.press("ArrowDown");
    await focusOn(page, /Delete offsets/);
    await page.keyboard.press("ArrowDown");
    await focusOn(page, /Delete group/);
    await page.keyboard.press("Escape");
    await focusOn(page, /More/);
    await page.keyboard.press("Enter");
    await page.keyboard.press("End");
    await page.keyboard.press("Enter");
    await page.getByRole("dialog").waitFor();
    await page.keyboard.press("Escape");
    await page.getByRole("dialog").waitFor({ state: "detached" });
  });
});

test("every control is reachable and shows a focus indicator", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    await visit(page, "topics/orders/messages", "orders");
    await page
      .getByRole("button", { name: /^Open partition/ })
      .first()
      .waitFor();
    const seen = new Set();
    for (let i = 0; i < 120; i++) {
      await page.keyboard.press("Tab");
      const at = await page.evaluate(() => {
        const e = document.activeElement;
        if (!e || e === document.body) return null;
        const box = e.getBoundingClientRect();
        return {
          name: e.getAttribute("aria-label") || e.textContent.trim() || e.tagName,
          seen: box.width > 0 && box.height > 0,
          outline: getComputedStyle(e).outlineStyle,
        };
      });
      if (!at) break;
      assert.ok(at.seen, `${at.name} has focus but is not visible`);
      assert.notEqual(at.outline, "none", `${at.name} has no focus indicator`);
      seen.add(at.name);
    }
    for (const name of ["Overview", "Topics", "Produce", "Start position", "Refresh"])
      assert.ok(
        [...seen].some((s) => s.includes(name)),
        `${name} is never reached`,
      );
  });
});
