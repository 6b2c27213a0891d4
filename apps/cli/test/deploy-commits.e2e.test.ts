// A deploy ships the commit that was named, with that commit's settings. These tests use real Git, and the built command line.

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Child } from "@dister/testing/internal";
import { expect, test } from "vitest";
import { ask, MAIN, supervisedServices } from "./supervised.ts";

const { node, directory, program, startRun, instancesOf, currentOf, settled } = await supervisedServices();

const FUNCTIONS = `dister() { "${process.execPath}" "${MAIN}" "$@"; }
commit() { git add -A; git -c user.name=A -c user.email=a@example.invalid commit -qm work; }`;

/** Makes the repositories `remote` and `clone`, and the directory `elsewhere`. Each has the same dister.yaml. */
async function project(service: string) {
  const cwd = join(directory, `project-${service}`);
  mkdirSync(join(cwd, "elsewhere"), { recursive: true });
  writeFileSync(
    join(cwd, "elsewhere/dister.yaml"),
    `service: ${service}
cwd: ${service}/$RELEASE
fetch: git clone -q ${cwd}/remote . && git checkout -q "$COMMIT" && echo $(cat code) $THEME > build
strategy: rolling
soak: 0
processes: { web: { command: ${JSON.stringify(program)} } }
`,
  );
  const env = { PATH: process.env["PATH"]!, HOME: cwd, DISTER_URL: node.url };
  const sh = async (script: string, exitCode = 0): Promise<string> => {
    const child = new Child(["sh", "-ec", `${FUNCTIONS}\n${script}`], { cwd, env });
    const { code, stdout } = await child.ended;
    expect(code, child.output).toBe(exitCode);
    return stdout;
  };
  await sh("cp -R elsewhere remote; cd remote; git init -qb main; echo first > code; commit; git clone -q . ../clone");
  return {
    sh,
    refusalOf: async (command: string) => JSON.parse(await sh(`${command} --json`, 1)).code,
    /** Returns what the fetch has built for each instance. */
    builds: async (): Promise<string[]> => {
      const replies = await Promise.all((await instancesOf(service)).map(({ port }) => ask(port)));
      return replies.map((reply) => readFileSync(join(reply.cwd, "build"), "utf8").trim());
    },
  };
}

test("a deploy builds the same commit again after env set, and with --force, each time in a new directory", async () => {
  const { sh, builds } = await project("themed");
  const deploy = "cd clone; dister deploy themed main";
  await sh(`${deploy} THEME=light`);
  startRun("themed");
  await settled("themed", 1, "#1");
  await sh("dister env set themed THEME=dark");
  expect(await builds()).toEqual(["first light"]);
  await sh(deploy);
  expect(await builds()).toEqual(["first dark"]);
  expect(await sh(deploy)).toContain("unchanged");
  await sh(`${deploy} --force`);
  expect(await sh("cat ../themed/main-*/build | sort")).toBe("first dark\nfirst dark\nfirst light\n");
});

test("a clone that lacks a new release command cannot deploy that commit until it has pulled", async () => {
  const { sh, refusalOf, builds } = await project("stale");
  const deploy = "cd clone; dister deploy stale main";
  await sh(deploy);
  startRun("stale");
  await settled("stale", 1, "#1");
  await sh("cd remote; echo second > code; echo 'release-command: echo migrated' >> dister.yaml; commit");
  expect(await refusalOf(deploy)).toBe("DISTER_ERR_FILE_DIFFERS");
  expect(await builds()).toEqual(["first"]);
  expect(await sh(`${deploy} --file dister.yaml`)).not.toContain("migrated");
  expect(await builds()).toEqual(["second"]);
  expect(await sh(`git -C clone pull -q; ${deploy}`)).toContain("release | migrated");
  const fromBelow = "mkdir clone/below; cd clone/below; dister deploy stale $(git rev-parse HEAD)";
  const byName = `sed -i.old 's/COMMIT/RELEASE/' clone/dister.yaml; ${deploy}`;
  for (const command of [fromBelow, byName]) expect(await refusalOf(command)).toBe("DISTER_ERR_FILE_DIFFERS");
});

test.for([
  ["tracking", "cd clone; dister deploy tracking origin/main"],
  ["hashed", "cd elsewhere; dister deploy hashed $(git -C ../remote rev-parse HEAD)"],
] as const)("a machine that joins %s after a push gets the commit that was deployed", async ([service, deploy]) => {
  const { sh, builds } = await project(service);
  await sh(deploy);
  await sh("cd remote; echo second > code; commit");
  startRun(service);
  await settled(service, 1, "#1");
  expect(await builds()).toEqual(["first"]);
});

test("a branch is refused without a clone, with the settings of a file and with the stored ones", async () => {
  const { sh, refusalOf } = await project("lost");
  await sh("cd clone; dister deploy");
  for (const place of ["elsewhere", "."])
    expect(await refusalOf(`cd ${place}; dister deploy lost main --force`)).toBe("DISTER_ERR_COMMIT_UNRESOLVED");
  expect((await currentOf("lost"))!.number).toBe(1);
});
