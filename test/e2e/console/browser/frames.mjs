// Measures scrolling performance. To be independent of machine speed, a long list is compared with a short one
// on the same page: the cost of scrolling must not grow with the length.
import assert from "node:assert/strict";

const attempts = 5;
const frames = 60;

/** Returns the minimum of several measurements, stopping early once one is below the limit. */
export async function best(limit, measure) {
  let least = Infinity;
  for (let i = 0; i < attempts && least >= limit; i++) least = Math.min(least, await measure());
  return least;
}

/** Fails if scrolling the full list costs significantly more per frame than scrolling about 100 rows. */
export async function assertSmooth(page, table, search) {
  let long = Infinity;
  let short = Infinity;
  for (let i = 0; i < attempts && !(long < 2 * short); i++) {
    long = Math.min(long, await work(page, table));
    await searched(page, table, search, (height) => height < 20_000);
    short = Math.min(short, await work(page, table));
    await searched(page, table, "", (height) => height > 20_000);
  }
  assert.ok(short > 0 && long < 2 * short, `${long.toFixed(1)} ms of work a frame, ${short.toFixed(1)} ms with a hundred rows`);
}

/** Searches a list and waits until its height shows that the results have arrived. */
async function searched(page, table, search, arrived) {
  await page.getByRole("searchbox").fill(search);
  const area = page.getByRole("region", { name: `${table}, scrollable` });
  while (!arrived(await area.evaluate((a) => a.scrollHeight))) await page.waitForTimeout(20);
}

/** Returns a function that reports the main thread's CPU time in milliseconds since the page started loading. */
export async function mainThread(page) {
  const cdp = await page.context().newCDPSession(page);
  await cdp.send("Performance.enable", { timeDomain: "threadTicks" });
  return async () => (await cdp.send("Performance.getMetrics")).metrics.find((m) => m.name === "TaskDuration").value * 1000;
}

/** Returns the main thread's CPU time per frame while scrolling, in milliseconds. */
async function work(page, table) {
  const used = await mainThread(page);
  const before = await used();
  await scrolled(page, table);
  return ((await used()) - before) / frames;
}

/** Scrolls through the list and returns the p90 frame time. */
export const scrolled = (page, table) =>
  page.evaluate(
    async ([frames, table]) => {
      const area = document.querySelector(`[aria-label="${table}, scrollable"]`);
      const gaps = [];
      let last = performance.now();
      for (let i = 0; i < frames; i++) {
        area.scrollTop = (i * 400) % (area.scrollHeight - area.clientHeight);
        await new Promise(requestAnimationFrame);
        gaps.push(performance.now() - last);
        last = performance.now();
      }
      return gaps.sort((a, b) => a - b)[Math.floor(gaps.length * 0.9)];
    },
    [frames, table],
  );
