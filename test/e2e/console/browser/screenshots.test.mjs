// Takes the pictures of the README and the tour from the running demo. See scripts/screenshots.sh.
import { join } from "node:path";
import { after, test } from "node:test";
import { close, inTheme, settled, visit, withPage } from "./page.mjs";

after(close);

/** How long the demo runs before the first picture. The overview's charts span this time. */
const warmUpMs = 15 * 60_000;

test("the pictures show the demo", { timeout: warmUpMs + 600_000 }, async (t) => {
  await withPage(t, { context: { reducedMotion: "reduce" } }, async (page) => {
    const save = async (name, theme = "light") => {
      await settled(page);
      await page.waitForTimeout(3000); // rates need two samples
      await inTheme(page, theme);
      await page.screenshot({ path: join(process.env.SCREENSHOTS, `${name}.png`) });
    };
    await visit(page, "overview", "Overview");
    await page.waitForTimeout(warmUpMs);
    for (const [name, place, heading] of [
      ["data-flow", "data-flow", "Data flow"],
      ["topics", "topics", "Topics"],
      ["records", "topics/orders/messages", "orders"],
      ["schemas", "schemas/orders-value", "orders-value"],
      ["group", "groups/billing", "billing"],
      ["queue", "groups/mailer", "mailer"],
      ["dead-letters", "topics/dlq.mailer/dead-letters", "dlq.mailer"],
      ["overview", "overview", "Overview"],
    ]) {
      await visit(page, place, heading);
      if (name === "records")
        await page
          .getByRole("button", { name: /^Open partition/ })
          .first()
          .click();
      const viewport = page.viewportSize();
      if (name === "data-flow") await page.setViewportSize({ ...viewport, height: 500 }); // the README's picture has no empty half
      await save(name);
      await page.setViewportSize(viewport);
    }
    await save("overview-dark", "dark");

    await visit(page, "lab?topic=orders", "Lab");
    await save("lab");
    await page.getByRole("button", { name: "Cause poison-record" }).click();
    await page.getByRole("button", { name: "End poison-record" }).waitFor();
    await visit(page, "overview", "Overview");
    await page
      .getByText(/billing is late/)
      .first()
      .waitFor({ timeout: 300_000 });
    await save("incident");
  });
});
