import { type FormEvent, type ReactNode, useEffect, useRef, useState } from "react";
import { ApiError, request } from "../api/client.ts";
import type { Done } from "../api/types.ts";
import { plural } from "../lib/format.ts";
import { itemsOf, type Outcome } from "../lib/results.ts";
import { announce, toast } from "../lib/toast.ts";
import { Command } from "./Command.tsx";
import { Dialog, DialogButtons } from "./Dialog.tsx";
import { Check, Field } from "./Field.tsx";
import { ItemResults } from "./ItemResults.tsx";
import { Note } from "./Status.tsx";

/** A mutating API request. */
export interface Change {
  method: "POST" | "PATCH" | "DELETE";
  path: string;
  query?: Record<string, boolean>;
  body?: unknown;
}

interface Props<T extends Outcome> {
  title: string;
  action: string;
  /** The request to send, or undefined while the form is incomplete. */
  change: Change | undefined;
  /** What the user must do while there is no change. It is hidden while a field shows an error. */
  waiting?: string;
  danger?: boolean;
  wide?: boolean;
  /** The request fields whose errors the form displays inline. See fieldError. */
  fields?: string[];
  /** A name that the user must type to confirm. */
  confirm?: string;
  /** For a form whose change may be harmless or not: the user must accept the risks that the server finds on submission. */
  checkRisks?: boolean;
  /** Repeats the dry run while the dialog is open, which must be cheap. The action needs a preview. */
  live?: boolean;
  /** The action needs a successful dry run, even if it is harmless. */
  needsPreview?: boolean;
  /** Returns the body to submit, or a promise of it, in place of the change's. It can name exactly what the preview shows. */
  finalBody?: (preview: T | undefined) => unknown;
  onClose: () => void;
  /** Also called if some items have failed. The dialog then stays open and lists the result for each. */
  onDone?: (result: T) => void;
  /** What the change applies to, and the word for a success. The default is "partition" and "done". */
  items?: { noun: string; done: string };
  /** The form, or a function that renders it from the latest dry run. */
  children?: ReactNode | ((dryRun: DryRun<T>) => ReactNode);
}

/** The outcome of a dry run. */
export interface DryRun<T> {
  result?: T;
  error?: ApiError;
  /** The change that was tried, as JSON. It differs from the form's while the next dry run is pending. */
  of?: string;
}

/** Transient error codes, which do not disable the submit button. */
const transientCodes = ["UNREACHABLE", "TIMED_OUT", "INTERNAL", "CLUSTER_OFFLINE", "TOO_MANY_REQUESTS", "NOT_AVAILABLE"];

/** Returns whether the dry run shows that the server would reject the change. */
export const rejected = (dryRun: DryRun<Done & { blocked?: string }>) =>
  Boolean(dryRun.result?.blocked) || (dryRun.error !== undefined && !transientCodes.includes(dryRun.error.code));

/** The interval of a live dry run, and of a rejected one, which may succeed later, for example after a group's members leave. */
const retryMs = 2000;

/** Returns the server's validation error for a request field, if any. */
export function fieldError(dryRun: DryRun<Done>, field: string): string | undefined {
  return dryRun.error?.field === field ? [dryRun.error.message, dryRun.error.hint].filter(Boolean).join(" ") : undefined;
}

/** Sends a debounced dry run whenever the change is modified. */
export function useDryRun<T extends Done>(change: Change | undefined, live = false): DryRun<T> {
  const [dryRun, setDryRun] = useState<DryRun<T>>({});
  // Callers pass a new object on each render, so the effect depends on its JSON.
  const key = change ? JSON.stringify(change) : "";

  useEffect(() => {
    if (!key) {
      setDryRun({});
      return;
    }

    const stop = new AbortController();
    const { method, path, query, body } = JSON.parse(key) as Change;
    let timer = 0;
    const send = async () => {
      const outcome: DryRun<T> = await request<T>(method, path, { ...query, dryRun: true }, body, stop.signal).then(
        (result) => ({ result }),
        (e: unknown) => ({ error: ApiError.of(e) }),
      );
      if (stop.signal.aborted) return;
      setDryRun({ ...outcome, of: key });
      if ((live || rejected(outcome)) && !outcome.error?.denied) repeat();
    };
    const repeat = () => {
      timer = window.setTimeout(() => (document.hidden ? repeat() : void send()), retryMs);
    };

    timer = window.setTimeout(() => void send(), 200);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [key, live]);

  return dryRun;
}

/** A dialog for a mutating request. It validates the form with dry runs and shows the equivalent command. */
export function ChangeDialog<T extends Outcome = Done>(props: Props<T>) {
  const [busy, setBusy] = useState(false);
  const [typed, setTyped] = useState("");
  const [submitError, setSubmitError] = useState<ApiError>();
  const [risksOnSubmit, setRisksOnSubmit] = useState<string[]>();
  const [accepted, setAccepted] = useState<string[]>([]);
  const [failed, setFailed] = useState<{ title: string; result: T }>(); // onDone may clear the selection that the title counts
  const mounted = useRef(true);

  // An error, and the risks that were found or accepted, apply only to the change that was submitted or shown.
  const changeKey = props.change ? JSON.stringify(props.change) : "";
  useEffect(() => {
    setSubmitError(undefined);
    setRisksOnSubmit(undefined);
    setAccepted([]);
  }, [changeKey]);

  // The user can close the dialog while a request is in flight.
  useEffect(() => {
    mounted.current = true;
    return () => {
      mounted.current = false;
    };
  }, []);

  const latest = useDryRun<T>(failed ? undefined : props.change, props.live);
  const predicted = itemsOf(latest.result ?? {}).filter((item) => !item.ok);
  const problem = submitError ?? latest.error;
  const dryRun = { ...latest, error: problem };
  const risks = risksOnSubmit ?? latest.result?.risks ?? [];
  const accepts = (all: string[]) => all.every((risk) => accepted.includes(risk));

  // A destructive change must be the one that its preview shows.
  const hasPreview = latest.of === changeKey && (latest.result !== undefined || !(props.live || props.needsPreview));
  const previewed = hasPreview || !(props.needsPreview || (props.danger && typeof props.children === "function"));
  const nameTyped = !props.confirm || typed.trim() === props.confirm.trim();
  const risksAccepted = !props.checkRisks || accepts(risks);
  const confirmed = previewed && nameTyped && risksAccepted;

  const submit = async (e: FormEvent) => {
    e.preventDefault();
    if (!props.change || !confirmed || busy) return;

    setBusy(true);
    setSubmitError(undefined);
    try {
      if (props.checkRisks) {
        // The latest dry run may be that of an earlier value, or may have failed.
        const currentRisks = (await request<T>(props.change.method, props.change.path, { dryRun: true }, props.change.body)).risks ?? [];
        if (!mounted.current) return; // closing the dialog during the check cancels the change
        if (!accepts(currentRisks)) return setRisksOnSubmit(currentRisks);
      }

      const body = props.finalBody ? await props.finalBody(latest.result) : props.change.body;
      const result = await request<T>(props.change.method, props.change.path, props.change.query, body);
      announce(result);
      props.onDone?.(result);
      if (itemsOf(result).every((item) => item.ok)) props.onClose();
      else setFailed({ title: props.title, result });
    } catch (thrown) {
      if (mounted.current) setSubmitError(ApiError.of(thrown));
      else toast("bad", `${props.title}: ${ApiError.of(thrown).message}`);
    } finally {
      if (mounted.current) setBusy(false);
    }
  };

  const { noun, done } = props.items ?? { noun: "partition", done: "done" };
  if (failed) {
    return (
      <Dialog key="result" title={failed.title} onClose={props.onClose}>
        <Note level="bad">{failed.result.message}</Note>
        <ItemResults label={`Result for each ${noun}`} results={itemsOf(failed.result)} good={done} />
        <DialogButtons>
          <button type="button" className="btn primary" data-first onClick={props.onClose}>
            Close
          </button>
        </DialogButtons>
      </Dialog>
    );
  }

  return (
    <Dialog title={props.title} onClose={props.onClose} wide={props.wide}>
      <form className="stack" onSubmit={(e) => void submit(e)}>
        {typeof props.children === "function" ? props.children(dryRun) : props.children}
        {predicted.length > 0 && (
          <>
            <Note level="warning">This will fail for {plural(predicted.length, noun)}.</Note>
            <ItemResults label="Expected failures" results={predicted} good="" />
          </>
        )}
        {props.confirm && (
          <Field label={`Type ${props.confirm} to confirm`} error={typed && !nameTyped ? "This does not match yet." : undefined}>
            <input className="input" data-first autoComplete="off" value={typed} onChange={(e) => setTyped(e.target.value)} />
          </Field>
        )}
        {problem && !props.fields?.includes(problem.field) && (
          <Note level="bad">
            {problem.message} {problem.hint}
          </Note>
        )}
        {[...(dryRun.result?.warnings ?? []), ...risks].map((warning) => (
          <Note key={warning} level="warning">
            {warning}
          </Note>
        ))}
        {props.checkRisks && risks.length > 0 && (
          <Check label="I accept this risk" checked={accepts(risks)} onChange={(on) => setAccepted(on ? risks : [])} />
        )}
        {!props.change && <p className="muted waiting">{props.waiting ?? "Fill in the form to continue."}</p>}
        <DialogButtons>
          {dryRun.result?.command && (
            <span>
              <Command text={dryRun.result.command} />
            </span>
          )}
          <button type="button" className="btn" onClick={props.onClose}>
            Cancel
          </button>
          <button
            type="submit"
            className={`btn ${props.danger ? "danger" : "primary"}`}
            disabled={!props.change || !confirmed || busy || rejected(latest)}
          >
            {busy ? "Working…" : props.action}
          </button>
        </DialogButtons>
      </form>
    </Dialog>
  );
}
