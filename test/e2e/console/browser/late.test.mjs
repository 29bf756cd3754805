// Tests the card of a late group, and raising the group's limit from it.
import { after, test } from "node:test";
import { assertAccessible, close, shot, visit, withPage } from "./page.mjs";

after(close);

test("the limit of a late group can be raised from its card", { timeout: 120_000 }, async (t) => {
  await withPage(t, { axe: true }, async (page) => {
    await visit(page, "overview", "Overview");
    const cards = page.getByRole("list", { name: "Findings" });
    await cards.getByText("Group reports is late and has no members.").waitFor();
    await cards.getByText(/orders-0, offset 1.*Wait: .*Limit: 2 s/).waitFor();
    await shot(page, "late-card");
    await cards.getByRole("link", { name: "Set limit…" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Limit", { exact: true }).fill("2 hours");
    await assertAccessible(page, "the limit of a group");
    await dialog.getByRole("button", { name: "Save" }).click();

    // The group is no longer late, but its page still has the wait and the actions.
    await cards.getByText("Limit: 2 h").waitFor();
    await cards.getByRole("link", { name: "View record" }).waitFor();
    await cards.getByRole("link", { name: "Skip…" }).waitFor();
    await shot(page, "late-group");
    await visit(page, "overview", "Overview");
    await page.getByText(/^Healthy/).waitFor();
  });
});
