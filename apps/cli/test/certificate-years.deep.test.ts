import { existsSync, readdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "@dister/testing/internal";
import { afterAll, expect, test } from "vitest";
import { Site, type TestMachine } from "./machines.ts";

const DAY_MS = 86_400_000;
/** Of the Debian package `faketime`. It also moves the clock of OpenSSL. */
const LIBRARY = (existsSync("/usr/lib") ? readdirSync("/usr/lib") : [])
  .map((directory) => `/usr/lib/${directory}/faketime/libfaketimeMT.so.1`)
  .find(existsSync);

const site = new Site();
afterAll(() => site.close());
const offsetFile = join(site.directory, "offset");

function setDay(day: number): void {
  writeFileSync(`${offsetFile}.new`, `+${day}d\n`);
  renameSync(`${offsetFile}.new`, offsetFile);
}

/** Resolves when each has a certificate of that day. */
async function renewed(day: number, ...machines: readonly TestMachine[]): Promise<void> {
  const isNew = ({ certificate }: TestMachine) => Date.parse(certificate.validTo) > Date.now() + (day + 80) * DAY_MS;
  await eventually(() => expect(machines.filter((machine) => !isNew(machine)).map(({ name }) => name)).toEqual([]));
}

test.skipIf(LIBRARY === undefined)(
  "a cluster keeps its certificates for two years, also while one node or all are off",
  async () => {
    setDay(0);
    Object.assign(site.env, {
      LD_PRELOAD: LIBRARY,
      FAKETIME_TIMESTAMP_FILE: offsetFile,
      FAKETIME_CACHE_DURATION: "1",
      FAKETIME_DONT_FAKE_MONOTONIC: "1",
      FAKETIME_DISABLE_SHM: "1",
    });
    const all = await site.bootstrap();
    const [one, two, three, agent] = all;
    const live = async (days: readonly number[], ...running: readonly TestMachine[]): Promise<void> => {
      for (const day of days) {
        setDay(day);
        await renewed(day, ...running);
        await site.expectWorking(...running);
      }
    };
    const start = async (...machines: readonly TestMachine[]): Promise<void> => {
      for (const outcome of await Promise.all(machines.map((one) => one.start())))
        expect(outcome).toMatchObject({ code: 0 });
    };

    await live([61, 122, 183], ...all);

    await Promise.all([three.stop(), agent.stop()]);
    await live([244, 305, 366], one, two);
    await start(three, agent);
    await renewed(366, ...all);

    await Promise.all(all.map((machine) => machine.stop()));
    setDay(600);
    await start(agent, one, two, three);
    await renewed(600, ...all);
    await live([661, 731], ...all);

    await Promise.all([three.stop(), agent.stop()]);
    expect(await site.admin(one, "node", "rm", "three", "agent")).toMatchObject({ code: 0 });
    await live([792, 853], one, two);
    for (const removed of [three, agent]) {
      expect((await removed.start()).err).toMatch(/the node has not started: .* the cluster did not renew it/);
      expect(removed.read("disterd.log")).toContain("the cluster did not renew it");
    }
  },
);
