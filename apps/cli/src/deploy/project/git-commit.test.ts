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
  const resolve = (release?: string) => codeToDeploy(release, { path, fetch: "get" }, io);
  return { sh, first: first!, second, warnings, io, path, resolve };
}

test("a branch or a tag means its commit at the remote, and the clone's own names stay as they are", () => {
  const { resolve, second, sh } = staleClone();
  const names = sh("git -C clone show-ref");
  for (const release of ["main", "v2"])
    expect(resolve(release)).toEqual({ release, commit: second, commitSubject: "second" });
  expect([resolve("build-7"), sh("git -C clone show-ref")]).toEqual([{ release: "build-7" }, names]);
});

test("without the remote, a hash has its commit, and a branch has a warning instead", () => {
  const { resolve, first, sh, warnings } = staleClone();
  sh("mv remote gone");
  expect([resolve().commit, resolve(first.slice(0, 7)).commit, warnings]).toEqual([first, first, []]);
  expect([resolve("main"), warnings]).toEqual([{ release: "main" }, [expect.stringContaining("cannot ask origin")]]);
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
