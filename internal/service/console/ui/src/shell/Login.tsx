import { type FormEvent, useEffect, useState } from "react";
import { basePath } from "../api/base.ts";
import { ApiError, get, post } from "../api/client.ts";
import type { Meta, SSORedirect } from "../api/types.ts";
import { Field } from "../parts/Field.tsx";
import { Note } from "../parts/Status.tsx";
import css from "./Login.module.css";

/** Returns whether the user must log in. It reloads the page of one user if another has logged in, which can happen in another tab. */
export function useLogin(user: string | undefined): boolean {
  const [needed, setNeeded] = useState(false);
  useEffect(() => {
    // The 401 may be for a request sent before the login, so confirm with the server.
    const check = (e: Event) =>
      void get<Meta>("/meta").then(
        (m) => (user && m.user && m.user !== user ? location.reload() : setNeeded(m.loginRequired && !m.user)),
        () => e.type !== "focus" && setNeeded(true),
      );
    const stop = new AbortController();
    for (const event of user ? ["brolga:login", "focus"] : ["brolga:login"]) addEventListener(event, check, { signal: stop.signal });
    return () => stop.abort();
  }, [user]);
  return needed;
}

/** The login page, with single sign-on, a password form or both. */
export function Login({ meta }: { meta: Meta }) {
  const [user, setUser] = useState("");
  const [password, setPassword] = useState("");
  const [error, setError] = useState<{ message: string; hint?: string } | undefined>(meta.loginError);

  const submit = async (e: FormEvent) => {
    e.preventDefault();
    try {
      await post("/login", { user, password });
      location.reload(); // discard the previous user's data
    } catch (problem) {
      setError(ApiError.of(problem));
    }
  };

  const signOn = () =>
    post<SSORedirect>("/login/sso", { next: location.pathname.slice(basePath.length) + location.search }).then(
      (to) => location.assign(to.url),
      (problem: unknown) => setError(ApiError.of(problem)),
    );

  return (
    <main className={css.login}>
      <form className="stack" onSubmit={(e) => void submit(e)}>
        <h1>brolga</h1>
        {meta.clusterLogin && (
          <p>{!meta.singleSignOn && "Log in with your Kafka credentials. "}The cluster's ACLs determine what you can see and change.</p>
        )}
        {error && (
          <Note level="bad">
            {error.message} {error.hint}
          </Note>
        )}
        {meta.singleSignOn && (
          <button type="button" className="btn primary" autoFocus onClick={() => void signOn()}>
            Continue with single sign-on
          </button>
        )}
        {meta.passwordLogin && (
          <>
            {meta.singleSignOn && <p className="muted">Or log in with your Kafka credentials:</p>}
            <Field label="User">
              <input
                className="input"
                autoFocus={!meta.singleSignOn}
                autoComplete="username"
                value={user}
                onChange={(e) => setUser(e.target.value)}
              />
            </Field>
            <Field label="Password">
              <input
                className="input"
                type="password"
                autoComplete="current-password"
                value={password}
                onChange={(e) => setPassword(e.target.value)}
              />
            </Field>
            <button type="submit" className={meta.singleSignOn ? "btn" : "btn primary"} disabled={!user || !password}>
              Log in
            </button>
          </>
        )}
      </form>
    </main>
  );
}
