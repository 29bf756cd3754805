import type { ComponentProps, MouseEvent } from "react";
import { ApiError, failure } from "../api/client.ts";
import { keepPageOpen } from "../lib/leaving.ts";
import { toast } from "../lib/toast.ts";

/** The addresses that are being downloaded, so that a double click saves one file. */
const running = new Set<string>();

/** A link to a file that is saved only once it is complete. A plain link would save an error, or hide its cause. */
export function Download({ href, ...rest }: ComponentProps<"a"> & { href: string }) {
  const start = (e: MouseEvent) => {
    e.preventDefault();
    if (running.has(href)) return;

    running.add(href);
    const slow = setTimeout(() => toast("info", "The file is being prepared. Keep this page open until it is saved."), 1000);
    keepPageOpen(save(href))
      .catch((problem: unknown) => {
        const cause =
          problem instanceof ApiError
            ? `${problem.message} ${problem.hint}`
            : "The transfer ended early, for example because a partition became unavailable. The console's log has the cause.";
        toast("bad", `No file was saved. ${cause}`);
      })
      .finally(() => {
        clearTimeout(slow);
        running.delete(href);
      });
  };
  return <a {...rest} href={href} download onClick={start} />;
}

async function save(href: string): Promise<void> {
  const response = await fetch(href, { credentials: "same-origin" });
  if (!response.ok) throw await failure(response);

  const link = document.createElement("a");
  link.download = /filename="?([^";]+)/.exec(response.headers.get("Content-Disposition") ?? "")?.[1] ?? "";
  link.href = URL.createObjectURL(await response.blob());
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000); // the browser reads it after the click

  const warning = response.headers.get("Brolga-Warning");
  if (warning) toast("bad", `${link.download} is incomplete. ${warning}`);
}
