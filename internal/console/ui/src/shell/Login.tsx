import { type FormEvent, useEffect, useState } from "react";
import { ApiError, get, post } from "../api/client.ts";
import type { Meta } from "../api/types.ts";
import { Field } from "../parts/Field.tsx";
import { Note } from "../parts/Status.tsx";
import css from "./Login.module.css";

/** Returns whether the user must log in. */
export function useLogin(): boolean {
  const [needed, setNeeded] = useState(false);
  useEffect(() => {
    // The 401 may be for a request sent before the login, so confirm with the server.
    const check = () =>
      void get<Meta>("/meta").then(
        (m) => setNeeded(m.loginRequired && !m.user),
        () => setNeeded(true),
      );
    addEventListener("brolga:login", check);
    return () => removeEventListener("brolga:login", check);
  }, []);
  return needed;
}

export function Login({ cluster }: { cluster: boolean }) {
  const [user, setUser] = useState("");
  const [password, setPassword] = useState("");
  const [error, setError] = useState<ApiError>();
  const submit = async (e: FormEvent) => {
    e.preventDefault();
    try {
      await post("/login", { user, password });
      location.reload(); // discard the previous user's data
    } catch (problem) {
      setError(ApiError.of(problem));
    }
  };
  return (
    <main className={css.login}>
      <form className="stack" onSubmit={(e) => void submit(e)}>
        <h1>brolga</h1>
        {cluster && <p>Log in with your Kafka credentials. The cluster's ACLs determine what you can see and change.</p>}
        {error && (
          <Note level="bad">
            {error.message} {error.hint}
          </Note>
        )}
        <Field label="User">
          <input className="input" autoFocus autoComplete="username" value={user} onChange={(e) => setUser(e.target.value)} />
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
        <button type="submit" className="btn primary" disabled={!user || !password}>
          Log in
        </button>
      </form>
    </main>
  );
}
