// Tests the Data flow tab of a busy topic, against brolga and Apache Kafka.
import { after, test } from "node:test";
import { close, shot, visit, withPage } from "./page.mjs";
import { killTools, tool } from "./tool.mjs";

after(close);
after(killTools);

test("a busy topic shows its producer, or says that it is unidentified", { timeout: 180_000 }, async (t) => {
  await withPage(t, {}, async (page) => {
    tool("console-consumer", ["--topic", "tail", "--group", "readers"]);
    await fetch(`${process.env.CONTROL_URL}/flood?messages=12000&seconds=120`, { method: "POST" });
    await visit(page, "topics/tail/flow", "tail");
    if (process.env.COMPAT_TARGET === "kafka") await page.getByText("Records are arriving from unidentified producers").waitFor();
    else await page.getByRole("list", { name: "Producers" }).getByTitle("Records per second").waitFor();
    await page.getByRole("list", { name: "Members of readers" }).getByText("console-consumer").waitFor();
    await shot(page, "busy-topic");
  });
});
