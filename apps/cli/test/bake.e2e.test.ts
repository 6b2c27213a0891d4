// A bake with real processes: a route that nobody has used during the rollout turns out to be broken.

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "@dister/testing/internal";
import { expect, test } from "vitest";
import { ask, SOAK, supervisedServices } from "./supervised.ts";

const { directory, program, startService, instancesOf, dister } = await supervisedServices();

async function outputOf(...argv: string[]): Promise<string> {
  const io = dister(argv);
  return `exit ${await io.ended}\n${io.out}${io.err}`;
}

/** Loads a page as a new browser. @param sender - the headers that a balancer has added. */
async function visit(port: number, sender: Record<string, string>, { buys }: { buys: boolean }): Promise<void> {
  const page = await fetch(`http://127.0.0.1:${port}/`, { headers: { ...sender, accept: "text/html" } });
  await page.text();
  const cookie = page.headers.getSetCookie()[0]?.split(";")[0] ?? "";
  const headers = { ...sender, cookie, "sec-fetch-site": "same-origin" };
  if (buys) await (await fetch(`http://127.0.0.1:${port}/checkout`, { method: "POST", headers })).text();
}

test("a version is rejected during its bake: --wait fails, notify runs, and status shows it", async () => {
  const { port } = await startService("shop", 1, "--check", "/up");
  let count = 0;
  const visitor = (buys: boolean) =>
    visit(port, { "x-forwarded-for": `198.18.${++count >> 8}.${count & 255}` }, { buys });
  for (let number = 0; number < 30; number++) await visitor(true);

  const notice = join(directory, "notice");
  const notify = `echo "$DISTER_EVENT $DISTER_ROUTE" > ${notice}.new && mv ${notice}.new ${notice}`;
  const file = JSON.stringify({
    service: "shop",
    strategy: "canary",
    notify,
    processes: { web: { command: program } },
  });
  const deploy = dister(["deploy", "shop", "r2", "FAILS=checkout", "--wait", "--file", "-", ...SOAK], file);
  let isOver = false;
  void deploy.ended.finally(() => (isOver = true));
  await until(() => visitor(false).then(() => isOver || deploy.out.includes("is baking")));
  expect(deploy.out).toContain("\nbake: rollback ");
  expect(deploy.out).toMatch(/\ndone: .*\nr2 \(#2\) is baking, and the old version serves open pages for 10 min.*\n$/);
  expect(await outputOf("rollout", "status", "shop")).toMatch(/"dister rollout accept shop".*\nGET \/ +works /s);
  expect(await outputOf("ps", "shop")).toMatch(/ passing +[\d,]+ +0 .*r2 \(#2\) of shop is baking/s);
  expect(await outputOf("rollout", "status", "shop")).toMatch(
    /is baking.*\nPOST \/checkout +unseen +0 +0 +[1-9]\d +0/s,
  );

  await until(() => visitor(true).then(() => isOver));
  const verdict =
    /\| no coupon \(\d+ times\)\n\nrolled back: POST \/checkout failed for \d+ of \d+ visitors with r2, and for 0 of \d+ with #1\n.*\n {2}--expect 'POST \/checkout'\n.*--force/s;
  expect([await deploy.ended, deploy.out]).toEqual([10, expect.stringMatching(verdict)]);
  await until(() => existsSync(notice));
  expect(readFileSync(notice, "utf8")).toBe("rolledBack POST /checkout\n");
  await until(async () => (await ask(port)).env["RELEASE"] === undefined);
  expect(await outputOf("rollout", "status", "shop")).toMatch(verdict);
  expect(await outputOf("status")).toMatch(/\nwarning +shop has rolled back r2 \(#2\): POST \/checkout failed/);
  expect(await outputOf("history", "shop")).toMatch(/current +rollback to #1 .*\nr2 +#2 .* rolled back /);
  expect(await outputOf("rollout", "accept", "shop")).toMatch(/^exit 8\n.*rolled back.*dister rollout dismiss shop/);
  expect(await outputOf("rollout", "dismiss", "shop")).toMatch(/^exit 0\ndismissed/);
  expect(await outputOf("status")).not.toContain("has rolled back");
});

test("a deploy and ps print the line that nginx lacks", async () => {
  const { port } = await startService("bare", 1);
  await until(async () => {
    await visit(port, {}, { buys: false });
    return (await instancesOf("bare"))[0]!.report?.traffic?.lacksAddresses;
  });
  const warning = /one visitor could count as many.*\n.*X-Forwarded-For \$proxy_add_x_forwarded_for;/g;
  expect((await outputOf("ps", "bare")).match(warning)).toHaveLength(1);
  expect((await outputOf("restart", "bare", ...SOAK)).match(warning)).toHaveLength(1);
});
