import assert from "node:assert/strict";
import { test } from "node:test";
import { parseThrottle, throttleText } from "../pages/brokers/throttleInput.ts";
import { formatQuota, quotaKeys, quotaValue } from "../pages/quotas/quotas.ts";
import { ago, bytes, count, duration, exactTime, recent, retention, time } from "./format.ts";
import {
  configValue,
  maxLong,
  parseAge,
  parseCount,
  parseId,
  parseMs,
  parseName,
  parsePrincipal,
  parseSigned,
  parseTopicPattern,
  parseUser,
  read,
} from "./parse.ts";
import { parseTime } from "./parseTime.ts";
import { formatAmount } from "./units.ts";

/** Returns the same 2,000 numbers below limit in each run. With everyMagnitude, small ones are as likely as large ones. */
function samples(limit: number, everyMagnitude = true): number[] {
  let seed = 139;
  return Array.from({ length: 2000 }, () => {
    seed = (seed * 48271) % 2147483647;
    return Math.floor(everyMagnitude ? limit ** (seed / 2147483647) : (limit * seed) / 2147483647);
  });
}

function inZone(zone: string, run: () => void) {
  const before = process.env.TZ;
  process.env.TZ = zone;
  try {
    run();
  } finally {
    if (before === undefined) delete process.env.TZ;
    else process.env.TZ = before;
  }
}

/** Returns instants in the hours around each change of the local clocks in a year. */
function aroundClockChanges(year: number): number[] {
  const hour = 3_600_000;
  const instants = [];
  for (let at = Date.UTC(year, 0); at < Date.UTC(year + 1, 0); at += hour) {
    if (new Date(at).getTimezoneOffset() === new Date(at + hour).getTimezoneOffset()) continue;
    for (let near = at - 3 * hour; near < at + 4 * hour; near += hour / 12) instants.push(near - 1, near);
  }
  return instants;
}

// Lord Howe changes its clocks by half an hour, Santiago at midnight, and Apia skipped a day in 2011.
const zonesWithChanges = ["America/New_York", "Europe/London", "Australia/Lord_Howe", "America/Santiago", "Pacific/Apia"];

for (const name of ["UTC", "Asia/Kathmandu", ...zonesWithChanges]) {
  test(`a time field parses every printed time in ${name}`, () => {
    inZone(name, () => {
      const changes = [2011, 2027].flatMap(aroundClockChanges);
      assert.equal(changes.length > 0, zonesWithChanges.includes(name));

      for (const ms of [...samples(3e12, false).map((n) => n + 1e12), ...changes]) {
        const iso = new Date(ms).toISOString();
        const [local, utc = local] = exactTime(ms).split(/ \(.*\), which is /);
        const withZone = [
          time(ms, "UTC"),
          exactTime(ms),
          local!,
          utc!,
          iso,
          iso.replace("Z", "123456Z"),
          iso.replace(".", ","),
          String(ms),
        ];
        for (const zone of ["local", "UTC"] as const)
          for (const text of [time(ms, zone), ...withZone]) assert.equal(parseTime(text, zone).value, String(ms), `${text} in ${zone}`);
        assert.equal(parseTime(recent(ms, "UTC", ms), "UTC", ms).value, String(ms - (ms % 1000)));
      }
    });
  });
}

test("a time is understood or refused, never adjusted", () => {
  inZone("America/New_York", () => {
    for (const [text, want] of [
      ["2027-01-05T06:00:00Z", "2027-01-05T06:00:00Z"],
      ["2027-01-05", "2027-01-05T05:00:00Z"],
      ["2027-01-05 6:30", "2027-01-05T11:30:00Z"],
      ["2027-01-05 09:05 PM", "2027-01-06T02:05:00Z"],
      ["2027-01-05 12:05 am", "2027-01-05T05:05:00Z"],
      ["2027-01-05T04:00:00+01:00", "2027-01-05T03:00:00Z"],
      ["2027-01-05 04:00:00 -0330", "2027-01-05T07:30:00Z"],
      ["2027-01-05 04:00:00 +0000 UTC", "2027-01-05T04:00:00Z"],
      ["2027-11-07 01:30 -05:00", "2027-11-07T06:30:00Z"],
    ] as const)
      assert.equal(parseTime(text, "local").value, String(Date.parse(want)), text);

    for (const [text, error] of [
      ["2027-02-31 10:00", /does not exist/],
      ["2027-13-01 10:00", /does not exist/],
      ["2027-01-05 24:00", /does not exist/],
      ["2027-01-05 13:00 AM", /does not exist/],
      ["2027-03-14 02:30", /clocks went forward/],
      ["2027-11-07 01:30", /Add -04:00 or -05:00/],
      ["2027-01-05 02:00:00 -05:00 (America/New_York), which is 2027-01-05 06:00:00 UTC", /two different times/],
      ["1969-01-01 00:00", /after 1970/],
      ["2027-01-05 06:3", /Enter a date and a time/],
      ["2027-01-05 06:30 EST", /Enter a date and a time/],
      ["09:05 PM", /Enter a date and a time/],
      ["1799128800", /Enter a date and a time/],
    ] as const)
      assert.match(parseTime(text, "local").error ?? "", error, text);
  });
});

test("a number field parses every printed count", () => {
  for (const n of [...samples(2 ** 53).map(BigInt), maxLong])
    for (const value of [n, -n]) for (const text of [count(value), String(value)]) assert.equal(parseSigned(text).value, String(value));
  for (const text of ["1,5", "1.500", "0,100", "1 500", "1e3", "0x10", "12a", "0", "-1", "2147483648"])
    assert.ok(parseCount(text).error, text);
});

test("a config field parses every printed amount", () => {
  for (const unit of ["ms", "seconds", "minutes", "hours", "bytes"])
    for (const n of samples(1e6).flatMap((n) => [n, n * (unit === "bytes" ? 1024 : 1000)]))
      for (const text of [formatAmount(String(n), unit) ?? String(n), count(n)])
        assert.equal(configValue({ type: "long", unit })(text).value, String(n), `${text} in ${unit}`);

  assert.equal(configValue({ type: "int", unit: "bytes" })("unlimited").value, "2147483647");
  assert.equal(parseMs(retention({ cleanupPolicy: "delete", retentionMs: "-1" })).value, "-1");
  assert.ok(configValue({ type: "long", unit: "ms" })("6m").error, "it could be months");
});

test("a rounded size or duration parses to a value that is printed the same", () => {
  for (const n of samples(1e12)) {
    const size = Number(configValue({ type: "long", unit: "bytes" })(bytes(n)).value);
    assert.ok(Math.abs(size - n) <= n * 0.05, bytes(n));
    assert.equal(duration(parseAge(duration(n)).value), duration(n));
    if (n >= 1000) assert.equal(ago(0, Number(parseAge(ago(0, n)).value)), ago(0, n));
  }
});

test("a duration field parses the durations of the commands", () => {
  for (const seconds of samples(1e7)) {
    const [h, m, s] = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60];
    for (const text of [`${h}h${m}m${s}s`, `${seconds}s`, `${seconds} seconds`]) assert.equal(parseAge(text).value, String(seconds * 1000));
  }
  for (const text of ["1h30m", "90m", "1.5h"]) assert.equal(parseAge(text).value, "5400000", text);
  for (const text of ["30", "-1", "-1h", "1h30", "6M", "1,5h", "unlimited!", "soon"]) assert.ok(parseAge(text).error, text);
});

test("a quota field parses every printed quota", () => {
  for (const key of quotaKeys) {
    const parse = quotaValue(key);
    for (const n of [...samples(1e12), Number.MAX_VALUE]) {
      assert.ok(Math.abs(parse(formatQuota(key, n)).value! - n) <= n * 0.05, formatQuota(key, n));
      for (const text of [String(n), n.toExponential().replace("e+", "E")]) assert.equal(parse(text).value, n, text);
    }
    for (const text of ["0", "-1", "fast", "1,5", "0x10", "Infinity", "/s"]) assert.ok(parse(text).error, text);
  }
  assert.ok(quotaValue("producer_byte_rate")("50%").error);
  assert.ok(quotaValue("request_percentage")("10 MiB/s").error);
});

test("a throttle field parses every printed throttle", () => {
  for (const n of samples(1e12)) {
    assert.equal(parseThrottle(throttleText(String(n))).value, String(n));
    assert.ok(Math.abs(Number(parseThrottle(`${bytes(n)}/s`).value) - n) <= n * 0.05, bytes(n));
  }
  for (const text of ["0.5", "512K", "512 KiB/s"]) assert.equal(parseThrottle(text).value, "524288", text);
  for (const text of ["1,5", "0", "-1", "Infinity", "0x10", "10 Mbit/s"]) assert.ok(parseThrottle(text).error, text);
});

test("a name is trimmed or refused", () => {
  for (const text of ["shopper ", "User:shopper", " user: shopper"]) {
    assert.equal(read(text, parseUser).value, "shopper", text);
    assert.equal(read(text, parsePrincipal).value, "User:shopper", text);
  }
  for (const text of ["Group:Domain Admins", "User:CN=shop,O=Example", "User:*", "Service:billing", "User:user:42", "Group:role:admin"])
    assert.equal(parsePrincipal(text).value, text);
  for (const text of ["shopper, bob", "User:shopper,User:bob", "User:", "shop\u200bper"]) assert.ok(parsePrincipal(text).error, text);
  for (const text of ["User:a User:b", "a b", "User:User:a", "User:CN=a,User:CN=b"]) assert.ok(parsePrincipal(text).error, text);
  for (const text of ["a,b", "my group"]) assert.equal(parseId(text).value, text);
  for (const text of ["*", "orders.v1_a-"]) assert.equal(parseTopicPattern(text).value, text);
  for (const text of ["orders payments", "a;b", "a\u200b", "orders*"]) assert.ok(parseTopicPattern(text).error, text);
  assert.ok(parseUser("Group:staff").error);
  assert.deepEqual(read("  ", parseName), {});
});
