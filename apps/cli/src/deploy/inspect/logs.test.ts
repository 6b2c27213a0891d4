import { expect, test } from "vitest";
import { CAUGHT_UP, type LogItem, type LogLine } from "./journal.ts";
import { lineText, mergeLogs } from "./logs.ts";

const line = (second: number, message = String(second)): LogLine => ({
  time: new Date(1_000 * second).toISOString(),
  instance: "vm1",
  process: "web",
  priority: 6,
  message,
});

async function* source(...items: (number | "now")[]): AsyncGenerator<LogItem> {
  for (const item of items) yield item === "now" ? CAUGHT_UP : line(item);
}

test.for([
  [undefined, "1 2 3 4 5 6 7 now 0"],
  [2, "6 7 now 0"],
  [0, "now 0"],
] as const)(
  "with a limit of %s, the earlier lines of all hosts are in order, and new ones follow",
  async ([count, text]) => {
    const printed: string[] = [];
    const sources = [source(1, 4, 5, 6, "now", 0), source(2, 3, 7, "now"), source()];
    await mergeLogs(sources, count, (item) => printed.push("message" in item ? item.message : "now"));
    expect(printed.join(" ")).toBe(text);
  },
);

test("a line can control neither a terminal nor a pipeline", () => {
  const text = lineText(line(0, "\u001b]0;title\u0007\u001b[31mred\r\n::error::x ##[error]y ##vso[task.complete]"));
  expect(text.replace(/^\S+ \S+ /, "")).toBe("vm1 web red\\r\\n::error::x \\u0023#[error]y \\u0023#vso[task.complete]");
});
