// How smoothly lists scroll. The machine is shared and may be slow, so a long list is
// judged beside a short one on the same page: scrolling must not cost more with its length.
import assert from "node:assert/strict";

const attempts = 5;
const frames = 60;

/** The least of several measurements; stops when one is good enough. */
export async function best(limit, measure) {
  let least = Infinity;
  for (let i = 0; i < attempts && least >= limit; i++) least = Math.min(least, await measure());
  return least;
}

/** Fails if a frame of a table's full list needs clearly more work than one of about a hundred rows. */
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

/** Searches a list and waits until its height says that the answer is there. */
async function searched(page, table, search, arrived) {
  await page.getByRole("searchbox").fill(search);
  const area = page.getByRole("region", { name: `${table}, scrollable` });
  while (!arrived(await area.evaluate((a) => a.scrollHeight))) await page.waitForTimeout(20);
}

/** Returns a clock of the processor time, in ms, that the main thread has used since the page began to load. */
export async function mainThread(page) {
  const cdp = await page.context().newCDPSession(page);
  await cdp.send("Performance.enable", { timeDomain: "threadTicks" });
  return async () => (await cdp.send("Performance.getMetrics")).metrics.find((m) => m.name === "TaskDuration").value * 1000;
}

/** The processor time, in ms a frame, that the page's thread needs to scroll. */
async function work(page, table) {
  const used = await mainThread(page);
  const before = await used();
  await scrolled(page, table);
  return ((await used()) - before) / frames;
}

/** Scrolls through the list and returns the time that nine frames of ten stayed below. */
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
