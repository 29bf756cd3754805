// Tests that a deleted user leaves nothing to the next user of that name.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { base, close, withPage } from "./page.mjs";
import { brolga } from "./tool.mjs";

after(close);

const button = (place, name) => place.getByRole("button", { name, exact: true });
const createUser = (name) => brolga(`user create ${name} --password-file -`, "pw");

async function logIn(page, user, place) {
  await page.context().clearCookies();
  await page.goto(base + place);
  await page.getByLabel("User", { exact: true }).fill(user);
  await page.getByLabel("Password", { exact: true }).fill("pw");
  await button(page, "Log in").click();
  await button(page, "Log out").waitFor();
}

test("a new user with the same name and password does not get an added cluster", { timeout: 240_000 }, (t) =>
  withPage(t, {}, async (page) => {
    createUser("ada");
    brolga("acl create --principal User:ada --cluster --operation alter");
    const dialog = page.getByRole("dialog");
    await logIn(page, "ada", "/clusters");
    await button(page, "Add cluster").click();
    await dialog.getByLabel("Name", { exact: true }).fill("prod");
    await dialog.getByLabel("Client properties").fill(`bootstrap.servers=${process.env.OTHER_CLUSTER}`);
    await dialog.getByText("Connection successful").waitFor();
    await button(dialog, "Add").click();
    await page.getByRole("link", { name: "prod" }).waitFor();
    await logIn(page, "ada", "/clusters");
    await page.getByRole("link", { name: "prod" }).waitFor();

    brolga("user delete ada --yes");
    assert.match(createUser("ada"), /ada already has 1 ACL/);
    await logIn(page, "ada", "/clusters");
    const others = page.getByRole("table", { name: "Added with other logins" });
    await others.getByRole("cell", { name: "prod" }).waitFor();
    assert.equal(await page.getByRole("link", { name: "prod" }).count(), 0);
    assert.equal((await page.request.get(`${base}/api/v1/clusters/prod/topics`)).status(), 404);

    await button(others, "Remove").click();
    await button(dialog, "Remove").click();
    await others.waitFor({ state: "detached" });
  }),
);

test("deleting a user offers to remove the roles without a DENY", { timeout: 240_000 }, (t) =>
  withPage(t, {}, async (page) => {
    for (const user of ["root", "bob", "eve"]) createUser(user);
    brolga("acl create --principal Role:readers --topic orders --operation read");
    brolga("acl create --principal Role:barred --topic secret --operation read --deny");
    for (const role of ["readers", "barred"]) brolga(`role add ${role} User:bob User:eve`);

    assert.match(brolga("user delete eve --yes"), /stays in these roles.*readers, barred.*--remove-roles/s);
    assert.match(createUser("eve"), /already in these roles: readers, barred/);
    brolga("user delete eve --remove-roles --yes");

    const dialog = page.getByRole("dialog");
    await logIn(page, "root", "/clusters/brolga/access/users");
    await button(page, "Delete bob").click();
    await dialog.getByText("would apply to a new user: readers, barred.").waitFor();
    await dialog.getByLabel("Remove from the roles readers").check();
    await dialog.getByText("would apply to a new user: barred.").waitFor();
    await button(dialog, "Delete").click();
    await dialog.waitFor({ state: "detached" });
    const ownRoles = await page.request.delete(`${base}/api/v1/clusters/brolga/users/root?removeRoles=true`, { data: {} });
    assert.match(await ownRoles.text(), /cannot delete your own user/);
    const roles = brolga("role list");
    assert.match(roles, /barred.*User:bob.*User:eve/);
    assert.doesNotMatch(roles, /readers.*User:/);
  }),
);

test("a logout that fails says so", { timeout: 120_000 }, (t) =>
  withPage(t, { allow: /ERR_FAILED/ }, async (page) => {
    await logIn(page, "root", "/clusters/brolga/topics");
    await page.route("**/logout", (route) => route.abort());
    await button(page, "Log out").click();
    await page.getByText("You are still logged in.").waitFor();
  }),
);
