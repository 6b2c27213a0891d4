import type { Readable } from "node:stream";
import { TurnScheduler } from "@dister/model/scheduling";
import { LIMITS } from "@dister/types";
import { systemClock as clock } from "@dister/types/system";
import { expect, it } from "vitest";
import { Accounts } from "../dispatch/accounts.ts";
import { CallAccount, GENERATED_BYTES } from "../dispatch/call-account.ts";
import { LargeReplies } from "./large-replies.ts";

const LONG = "x".repeat(LIMITS.valueBytesMax);
const SHORT = "x".repeat(GENERATED_BYTES / 2);

it.each([
  ["first", [LONG, SHORT, SHORT, SHORT]],
  ["later", [SHORT, SHORT, SHORT, LONG]],
])("a generated reply counts its longest text in the account of its caller: the %s one", async (_name, texts) => {
  const accounts = new Accounts(clock);
  const account = new CallAccount(accounts, { key: "shop", close: () => undefined }, 0);
  await account.open("shop", "read");
  const reply = new LargeReplies({ clock, scheduler: new TurnScheduler(clock), accounts }).join(texts, account);
  account.sending(GENERATED_BYTES);
  await (reply as Readable).toArray();
  expect(accounts.budgets.replyBytes.usedBy("shop")).toBeGreaterThan(2 * LONG.length);
  account.end();
  expect(accounts.budgets.replyBytes.used).toBe(0);
});
