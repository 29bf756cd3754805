import { type FormEvent, useEffect, useState } from "react";
import { ApiError, get, post } from "../api/client.ts";
import type { Meta } from "../api/types.ts";
import { Field } from "../parts/Field.tsx";
import { Note } from "../parts/Status.tsx";
import css from "./Login.module.css";

/** Whether the server wants to know who is here. */
export function useLogin(): boolean {
  const [needed, setNeeded] = useState(false);
  useEffect(() => {
    // The refusal may be of a request from before a login: the server has the last word.
    const ask = () =>
      void get<Meta>("/meta").then(
        (m) => setNeeded(m.loginRequired && !m.user),
        () => setNeeded(true),
      );
    addEventListener("brolga:login", ask);
    return () => removeEventListener("brolga:login", ask);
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
      location.reload(); // nothing that somebody else saw stays
    } catch (problem) {
      setError(ApiError.of(problem));
    }
  };
  return (
    <main className={css.login}>
      <form className="stack" onSubmit={(e) => void submit(e)}>
        <h1>brolga</h1>
        {cluster && <p>Log in with your user of the cluster. You see and do here what it allows you.</p>}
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
