import assert from "node:assert/strict";
import { test } from "node:test";
import { parseProperties } from "./properties.ts";

const pem = (kind: string) => `-----BEGIN ${kind}-----\nTUlJ+/\nQg==\n-----END ${kind}-----`;
const certificate = pem("CERTIFICATE");

test("a certificate can be pasted as it is in its file", () => {
  for (const text of [
    `ssl.truststore.certificates=${certificate}\nsecurity.protocol=SSL`,
    `security.protocol = SSL\nssl.truststore.certificates=\n${certificate}\n`.replaceAll("\n", "\r\n"),
    `security.protocol=SSL\n\n${certificate}`,
    `security.protocol=SSL\nssl.truststore.certificates=${certificate.replaceAll("\n", "\\n")}`,
    `security.protocol=SSL\nssl.truststore.certificates=${certificate.replaceAll("\n", "\\n\\\n  ")}`,
  ]) {
    assert.deepEqual(parseProperties(text), { "security.protocol": "SSL", "ssl.truststore.certificates": certificate }, text);
  }
});

test("each PEM text belongs to the property before it", () => {
  const chain = `${certificate}\n${certificate}`;
  assert.deepEqual(parseProperties(`ssl.keystore.certificate.chain=${chain}\nssl.keystore.key=${pem("PRIVATE KEY")}`), {
    "ssl.keystore.certificate.chain": chain,
    "ssl.keystore.key": pem("PRIVATE KEY"),
  });
});

test("other values keep their backslashes, and can be continued", () => {
  assert.deepEqual(parseProperties('# a comment\nsasl.jaas.config=Module required \\\n  password="a\\nb=";\nempty='), {
    "sasl.jaas.config": 'Module required password="a\\nb=";',
    empty: "",
  });
  assert.deepEqual(parseProperties(" \n"), {});
});

test("a line without an equals sign is an error", () => {
  for (const text of ["security.protocol SSL", "a.b=c\nmistyped", `${certificate}\nsecurity.protocol: SSL`]) {
    assert.equal(parseProperties(text), undefined, text);
  }
});
