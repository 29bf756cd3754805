import assert from "node:assert/strict";
import { test } from "node:test";
import type { Verdict } from "../api/types.ts";
import { displayedHealth, staleReason } from "./health.ts";

const verdict: Verdict = { status: "good", sentence: "Healthy.", findings: [] };
const live = { disconnected: false, paused: false, verdict };

test("a verdict is displayed only while it is being updated", () => {
  assert.equal(displayedHealth(live)?.status, "good");
  assert.equal(displayedHealth({ ...live, disconnected: true })?.status, "unknown");
  assert.equal(displayedHealth({ ...live, paused: true })?.status, "unknown");
  assert.equal(displayedHealth({ ...live, error: "Timed out." })?.status, "bad");
});

test("the page is stale without a connection or without current metadata", () => {
  assert.equal(staleReason(live), undefined);
  assert.ok(staleReason({ ...live, disconnected: true }));
  assert.ok(staleReason({ ...live, verdict: { ...verdict, staleSince: 0 } }));
});
