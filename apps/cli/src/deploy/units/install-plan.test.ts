import type { Settings } from "@dister/deploy/internal/browser";
import { expect, test } from "vitest";
import { planInstall, type Typed } from "./install-plan.ts";

const STORED: Settings = {
  cwd: "releases/$RELEASE",
  fetch: "true",
  soak: 1_000,
  processes: { web: { command: ["node", "server.js"] }, mailer: { command: "mail", protocol: "none" } },
};

function plan(typed: Partial<Typed>, stored?: Settings, earlierBase?: string) {
  return planInstall(
    { service: "shop", overrides: {}, hasPortOptions: false, ...typed },
    { here: "/opt/app", stored, earlierBase },
  );
}

test("the types are the named ones, else the stored ones, else web", () => {
  expect(plan({ process: ["mailer", "next"] }, STORED).types).toEqual(["mailer", "next"]);
  expect(plan({}, STORED).types).toEqual(["web", "mailer"]);
  expect(plan({})).toMatchObject({ types: ["web"], mustStore: false });
  expect(() => plan({ process: Array.from({ length: 21 }, (_, at) => `t${at}`) })).toThrow("at most 20 units");
});

test("the port belongs to web, or to the only type that is named", () => {
  const hasPortOptions = true;
  expect(plan({ hasPortOptions }, STORED).listener).toBe("web");
  expect(plan({ hasPortOptions, process: ["api"] }, STORED).listener).toBe("api");
  expect(() => plan({ hasPortOptions }, { processes: { api: { command: "api" } } })).toThrow("belong to the type web");
});

test("a stored cwd chooses neither the base directory nor a directory that root creates", () => {
  expect(plan({}, STORED)).toMatchObject({ baseDir: "/srv/shop", directories: ["/srv/shop"] });
  expect(plan({}, { ...STORED, cwd: "$X/$RELEASE" }, "/opt/shop").directories).toEqual(["/opt/shop"]);
});

test.each(["/etc/cron.d/$RELEASE", "../../etc/$RELEASE", "/srv/shop-admin/$RELEASE", "/srv/shop$RELEASE"])(
  "the stored cwd %s is refused, unless root names a base directory above it",
  (cwd) => {
    expect(() => plan({}, { ...STORED, cwd })).toThrow(
      /does not lie below the base directory \/srv\/shop;.*--base-dir/s,
    );
    expect(plan({ baseDir: "/" }, { ...STORED, cwd }).directories).toEqual(["/"]);
  },
);

test.each([
  [undefined, "/opt/app", "/opt/app"],
  ["r/v$RELEASE/web", "/opt/app/r/v$RELEASE/web", "/opt/app/r"],
  ["/srv/shop/current", "/srv/shop/current", "/srv/shop"],
])("a command with the cwd %s is stored with %s, and has the base directory %s", (cwd, stored, baseDir) => {
  const overrides = { command: ["node"], count: 2, ...(cwd && { cwd }) };
  expect(plan({ overrides }, { processes: {} })).toMatchObject({
    baseDir,
    mustStore: true,
    settings: { cwd: stored, processes: { web: { command: ["node"], count: 2 } } },
  });
});

test("a command must agree with the stored settings of its own type", () => {
  const stored = { ...STORED, cwd: "/srv/shop/$RELEASE" };
  const overrides = { command: ["node", "server.js"], cwd: stored.cwd, fetch: "true" };
  expect(plan({ overrides }, stored)).toMatchObject({ mustStore: false, types: ["web", "mailer"] });
  expect(() => plan({ overrides: { ...overrides, count: 3 } }, stored)).toThrow(
    "web.count: (none) is stored, and 3 is given",
  );
});

test("a setting without a command is refused", () => {
  expect(() => plan({ overrides: { count: 3 } }, STORED)).toThrow("a unit contains no settings");
});
