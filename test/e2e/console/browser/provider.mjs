// Runs node-oidc-provider, a certified OpenID Connect provider, with its built-in login form, which accepts any user.
//
//   node provider.mjs ISSUER EMBEDDED_CONSOLE_URL STANDALONE_CONSOLE_URL
import Provider from "oidc-provider";

const [issuer, embedded, standalone] = process.argv.slice(2);

/** The lifetime of tokens in seconds. It is short, so that every test session depends on refreshes. */
const life = 8;

const client = (id, url) => ({
  client_id: id,
  grant_types: ["authorization_code", "refresh_token"],
  redirect_uris: [`${url}/oidc/callback`],
  post_logout_redirect_uris: [`${url}/`],
});

const disabled = new Set();
const refreshes = {};

const provider = new Provider(issuer, {
  clients: [
    { ...client("embedded", embedded), client_secret: "client-secret" },
    { ...client("standalone", standalone), token_endpoint_auth_method: "none" },
  ],
  cookies: { keys: ["test"] },
  pkce: { required: () => true },
  issueRefreshToken: () => true,
  rotateRefreshToken: true,
  ttl: { AccessToken: life, IdToken: life },
  findAccount: (_, sub) => (disabled.has(sub) ? undefined : { accountId: sub, claims: () => ({ sub }) }),
  features: {
    resourceIndicators: {
      useGrantedResource: () => true,
      getResourceServerInfo: (_, resource) => ({ scope: "kafka", audience: resource, accessTokenFormat: "jwt" }),
    },
  },
});

provider.on("grant.success", ({ oidc }) => {
  const user = oidc.entities.Account.accountId;
  if (oidc.params.grant_type === "refresh_token") refreshes[user] = (refreshes[user] ?? 0) + 1;
});

provider.use(async (ctx, next) => {
  if (ctx.path === "/test/refreshes") ctx.body = refreshes;
  else if (ctx.path === "/test/disable") ctx.body = [...disabled.add(ctx.query.user)];
  else await next();
  // The built-in pages import a web font.
  if (typeof ctx.body === "string") ctx.body = ctx.body.replace(/@import url\(https:[^)]*\);/g, "");
});

provider.listen(new URL(issuer).port, "127.0.0.1", () => console.log("listening"));
