import { execSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { Io } from "../../terminal/io.ts";
import { codeToDeploy, commitLines } from "./git-commit.ts";

/** Makes a clone that has the commit `first`. Its remote also has the commit `second`, with the annotated tag `v2`. */
function staleClone() {
  const root = mkdtempSync(join(tmpdir(), "dister-git-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const env = { PATH: process.env["PATH"], HOME: root };
  const sh = (script: string) => execSync(`set -e; ${script}`, { cwd: root, env, encoding: "utf8" }).trim();
  const [second, first] = sh(`git init -q -b main remote; cd remote
    git config user.name Alice; git config user.email alice@example.invalid
    git commit -q --allow-empty -m first; git clone -q . ../clone
    git commit -q --allow-empty -m second; git tag -a v2 -m tag; git rev-list HEAD`).split("\n");
  const warnings: string[] = [];
  const io = { env, stderr: { write: (text: string) => warnings.push(text) } } as unknown as Io;
  const path = join(root, "clone/dister.yaml");
  const resolve = (release?: string) => codeToDeploy(release, { isNamed: true, path, fetch: "get" }, io);
  return { sh, first: first!, second, warnings, io, path, resolve };
}

test("a branch or a tag means its commit at the remote, and the clone's own names stay as they are", () => {
  const { resolve, second, sh } = staleClone();
  const names = sh("git -C clone show-ref");
  for (const release of ["main", "origin/main", "v2"])
    expect(resolve(release)).toEqual({ release, commit: second, commitSubject: "second" });
  expect([resolve("build-7"), sh("git -C clone show-ref")]).toEqual([{ release: "build-7" }, names]);
});

test("without the remote, a hash has its commit, and a branch has none", () => {
  const { resolve, first, sh, warnings } = staleClone();
  sh("mv remote gone");
  expect([resolve().commit, resolve(first.slice(0, 7)).commit, warnings]).toEqual([first, first, []]);
  expect(resolve("main")).toEqual({ release: "main" });
});

test("a plan lists the commits that come or go, if the repository has them", () => {
  const { resolve, path, io } = staleClone();
  const [older, newer] = [resolve(), resolve("main")];
  const line = `  ${newer.commit!.slice(0, 7)} second`;
  expect(commitLines({ before: older, after: newer }, path, io)).toEqual(["adds 1 commit:", line]);
  expect(commitLines({ before: newer, after: older }, path, io)).toEqual(["removes 1 commit:", line]);
  expect(commitLines({ before: { commit: "a".repeat(40) }, after: newer }, path, io)).toEqual([]);
});

test("a bare repository among the files of a clone runs no command", ({ skip }) => {
  const { sh, io, path } = staleClone();
  skip(sh("git --version").localeCompare("git version 2.38", "en", { numeric: true }) < 0);
  sh(`cp -R remote/.git clone/app; cd clone/app
    git config -f config remote.origin.url .; git config -f config remote.origin.uploadpack 'touch ~/attacked; false'`);
  const file = { path: join(path, "../app/dister.yaml"), fetch: "get" };
  expect(codeToDeploy("main", file, io)).toEqual({ release: "main" });
  expect(sh("ls")).not.toContain("attacked");
});

test("a tag cannot take the place of a branch or of a hash, and a date can still be a tag", () => {
  const { resolve, first, second, sh } = staleClone();
  const names = ["main", first.slice(0, 12), "a".repeat(40)];
  sh(`cd remote; git tag main ${first}; for name in ${names.slice(1).join(" ")} 20270101; do git tag $name; done
    git -C ../clone fetch -q --no-tags origin tag ${names[1]}`);
  for (const name of names) expect(() => resolve(name), name).toThrow(`${name} is both`);
  expect([resolve(first).commit, resolve("20270101").commit]).toEqual([first, second]);
});

const [UNRESOLVED, DIFFERS] = ["DISTER_ERR_COMMIT_UNRESOLVED", "DISTER_ERR_FILE_DIFFERS"];
const PUSH = "cd ../../remote; echo new > app/dister.yaml; git commit -qam new; git tag v3";
const LINK = `(cd ../../remote/app; mv dister.yaml ../real; ln -s ../real dister.yaml; git add -A; git commit -qm link)
  git pull -q`;

// Each script starts beside app/dister.yaml of a clone that is up to date, and prints the release.
test.for([
  ["a branch", "echo main", "deployed"],
  ["a short hash", "git rev-parse --short HEAD", "deployed"],
  ["a commit without the file", "echo v2", "deployed"],
  ["a full hash without a clone", "git rev-parse HEAD; rm -rf ../.git", "deployed"],
  ["a checkout with CRLF", "git config core.autocrlf true; rm dister.yaml; git checkout -q .; echo main", "deployed"],
  ["a file that is a link", `${LINK}; echo main`, "deployed"],
  ["a branch without a clone", "rm -rf ../.git; echo main", UNRESOLVED],
  ["a branch without a remote", "git remote remove origin; echo main", UNRESOLVED],
  ["a branch whose remote is down", "rm -rf ../../remote; echo origin/main", UNRESOLVED],
  ["a tag that is not pushed", "git tag mine; echo mine", UNRESOLVED],
  ["a tag that hides origin/main", "git -C ../../remote tag origin/main HEAD^; echo origin/main", UNRESOLVED],
  ["a short hash that the clone lacks", `${PUSH}; git rev-parse --short HEAD`, UNRESOLVED],
  ["a branch with a newer file", `${PUSH}; echo main`, DIFFERS],
  ["a tag with a newer file", `${PUSH}; echo v3`, DIFFERS],
  ["a full hash with a newer file", `${PUSH}; git rev-parse HEAD`, DIFFERS],
  ["a full hash that the clone cannot get", `echo ${"a".repeat(40)}`, DIFFERS],
  ["the present commit with an edited file", "echo edit > dister.yaml", DIFFERS],
  ["a link to an edited file", `${LINK}; echo edit > ../real`, DIFFERS],
] as const)("a fetch by commit decides about %s", ([, script, expected]) => {
  const { sh, io, path } = staleClone();
  const release = sh(`cd remote; mkdir app; echo old > app/dister.yaml; git add -A; git commit -qm file
    cd ../clone; git pull -q; cd app; ${script}`);
  const file = { path: join(path, "../app/dister.yaml"), fetch: "get $COMMIT" };
  const commitOf = (isNamed: boolean) => codeToDeploy(release || undefined, { ...file, isNamed }, io).commit;
  for (const isNamed of [false, true]) {
    if (expected === "deployed" || (expected === DIFFERS && isNamed)) expect(commitOf(isNamed)).toHaveLength(40);
    else expect(() => commitOf(isNamed)).toThrow(expect.objectContaining({ code: expected }));
  }
});
