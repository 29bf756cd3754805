// Browser setup and page helpers shared by the tests.
import assert from "node:assert/strict";
import { mkdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { chromium } from "playwright-core";

/** The URL of the console under test, without a trailing slash. */
export const base = process.env.CONSOLE_URL;
const screenshots = process.env.SCREENSHOTS;

export const themes = ["light", "dark"];

const axe = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");

let browser;

async function open() {
  browser ??= await chromium.launch({
    executablePath: process.env.CHROMIUM,
    headless: true,
    args: ["--no-sandbox", "--disable-dev-shm-usage", "--enable-precise-memory-info", "--js-flags=--expose-gc"],
  });
  return browser;
}

/** Closes the browser. Each test file calls it after its last test. */
export async function close() {
  await browser?.close();
  browser = undefined;
}

/** Errors to ignore: rejected forms, and network changes caused by containers adding or removing interfaces. */
const harmless = /status of 4\d\d|net::ERR_NETWORK_CHANGED/;

/**
 * Runs a test in a new browser context. Console errors and CSP violations fail the test, except for the 4xx
 * responses to incomplete forms.
 */
export async function withPage(t, options, run) {
  const context = await (await open()).newContext({
    viewport: { width: 1400, height: 860 },
    bypassCSP: options.axe === true,
    ...options.context,
  });
  const page = await context.newPage();
  if (process.env.CONSOLE_SLOWER) {
    // CPU throttling exposes tests that pass only because of timing.
    await (await context.newCDPSession(page)).send("Emulation.setCPUThrottlingRate", { rate: Number(process.env.CONSOLE_SLOWER) });
  }
  page.setDefaultTimeout(60_000);
  const problems = [];
  page.on("pageerror", (e) => problems.push(String(e)));
  page.on("console", (m) => m.type() === "error" && !harmless.test(m.text()) && !options.allow?.test(m.text()) && problems.push(m.text()));
  t.after(() => context.close());
  await run(page, context);
  assert.deepEqual(problems, []);
}

let cluster;

/** Opens a page and waits for its heading. The path is relative to the built-in cluster unless it starts with a slash. */
export async function visit(page, place, heading) {
  cluster ??= (await (await fetch(`${base}/api/v1/meta`)).json()).defaultCluster;
  await page.goto(place.startsWith("/") ? base + place : `${base}/clusters/${cluster}/${place}`);
  await page.getByRole("heading", { level: 1, name: heading }).waitFor();
}

/** Waits until the sidebar lists a page without being asked for the other pages. */
export async function assertInSidebar(page, name) {
  await visit(page, "overview", "Overview");
  await page.getByRole("navigation", { name: "Main navigation" }).getByRole("link", { name }).waitFor();
}

/** Switches the theme and waits until it is painted, because styles can lag a frame behind. */
export async function inTheme(page, theme) {
  await page.emulateMedia({ colorScheme: theme });
  await page.evaluate(async () => {
    for (let frame = 0; frame < 3; frame++) await new Promise(requestAnimationFrame);
    await Promise.allSettled(
      document
        .getAnimations()
        .filter((a) => a.effect?.getTiming().iterations !== Infinity)
        .map((a) => a.finished),
    );
  });
}

/** Fails with a list of the page's WCAG AA violations. */
export async function assertAccessible(page, what) {
  await page.evaluate(axe);
  const result = await page.evaluate(async () => {
    // axe checks the whole document, but reports a control that has scrolled partly under the top bar as too small.
    const position = { left: scrollX, top: scrollY };
    scrollTo(0, 0);
    const found = await globalThis.axe.run(document, { runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"] });
    scrollTo(position);
    return found;
  });
  const broken = result.violations.map(
    (v) =>
      `${v.id}: ${v.help}\n${v.nodes
        .slice(0, 3)
        .map((n) => `    ${n.html.slice(0, 160)}\n    ${n.failureSummary.split("\n").slice(1, 3).join(" ")}`)
        .join("\n")}`,
  );
  assert.deepEqual(broken, [], what);
}

/** Waits until the "Copy as command" button of a page or dialog shows the expected command. */
export async function assertCommand(place, text) {
  await place.getByRole("button", { name: "Copy as command" }).first().click();
  await place.getByRole("group", { name: "Command", exact: true }).getByText(text).waitFor();
  await place.page().keyboard.press("Escape");
}

/** Returns the form next to a topic's records. */
export const produceForm = (page) => page.getByRole("complementary", { name: "Produce" });

/** Waits until nothing on the page is loading. That includes the fonts and the list of clusters, which change the layout. */
export const settled = (page) =>
  page.waitForFunction(
    () =>
      ![...document.querySelectorAll("main [role=status]")].some((e) => e.textContent === "Loading…") &&
      document.querySelector("header select[aria-label=Cluster]")?.length !== 0 &&
      document.fonts.status === "loaded",
  );

/** Returns the text of the table cells that are cut off or need horizontal scrolling. Previews of records are exempt. */
export const clippedCells = (page) =>
  page.locator("td, th, [role=cell], [role=columnheader]").evaluateAll((cells) => {
    const overflows = (e) => e.clientWidth > 0 && e.scrollWidth > e.clientWidth + 1 && !e.closest(".sr, [data-preview], pre, input");
    const outside = (e) => e.getBoundingClientRect().right > e.closest("[role=region], dialog, body").getBoundingClientRect().right + 1;
    return cells
      .filter((c) => c.isConnected) // a live update may have removed a row since the query
      .filter((c) => outside(c) || [c, ...c.querySelectorAll("*")].some(overflows))
      .map((c) => c.textContent)
      .slice(0, 5);
  });

/** Marks a state that is worth looking at: fails if a cell is clipped at 1,400 px, and saves a screenshot if SCREENSHOTS is set. */
export async function shot(page, name) {
  if (page.viewportSize().width >= 1400) assert.deepEqual(await clippedCells(page), [], `${name} has clipped cells`);
  if (!screenshots) return;
  mkdirSync(screenshots, { recursive: true });
  await page.screenshot({ path: join(screenshots, `${name}.png`) });
}

/** Returns whether the page overflows horizontally. */
const overflows = (page) => page.evaluate(() => document.documentElement.scrollWidth > document.documentElement.clientWidth + 1);

/** Fails if the page overflows on a phone or at 400% zoom. */
export async function assertFits(page, name) {
  await page.setViewportSize({ width: 360, height: 740 });
  assert.equal(await overflows(page), false, "360 px");
  await shot(page, `${name}-phone`);
  await page.setViewportSize({ width: 320, height: 256 }); // 1280 × 1024 at 400%
  assert.equal(await overflows(page), false, "400 %");
}
