import assert from "node:assert/strict";
import { test } from "node:test";
import { possibleElections } from "./elections.ts";

const inSync = { inSync: true, offline: false };
const catchingUp = { inSync: false, offline: false };
const down = { inSync: false, offline: true };
const lastInSync = { inSync: true, offline: true };

const of = (leader: number, ...replicas: (typeof inSync)[]) =>
  possibleElections([{ partition: 7, leader, preferred: leader === 0, replicas }]);
const none = { preferred: [], unclean: [] };

test("a preferred election needs a preferred replica that is in sync and does not lead", () => {
  assert.deepEqual(of(1, inSync, inSync), { preferred: [7], unclean: [] });
  assert.deepEqual(of(0, inSync, inSync), none);
  assert.deepEqual(of(1, down, inSync), none);
  assert.deepEqual(of(1, catchingUp, inSync), none);
});

test("an unclean election needs a partition without a leader and a replica that is online", () => {
  assert.deepEqual(of(-1, lastInSync, catchingUp), { preferred: [], unclean: [7] });
  assert.deepEqual(of(-1, lastInSync, down), none);
});
