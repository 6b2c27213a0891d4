import { execSync } from "node:child_process";
import { mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { assertPrivatePath, pathProblem } from "./private-path.ts";

/** Runs a shell script in a new directory that contains `a/b`, and returns the problems of a path: judged as private, and as shared. */
function problemsAfter(script: string, path: string): (string | undefined)[] {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), "dister-path-")));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  execSync(`umask 022; mkdir -p a/b; ${script}`, { cwd: directory });
  return [false, true].map((isShared) =>
    pathProblem(`${directory}/${path}`, { isShared })?.replace(`${directory}/`, ""),
  );
}

describe.skipIf(process.platform === "win32")("pathProblem", () => {
  test.each([
    ["true", "a/b", undefined],
    ["true", "a/new/newer", undefined],
    ["chmod 1777 a", "a/b", undefined],
    ["ln -s ../a/b a/link", "a/link", undefined],
    ["ln -s loop loop", "loop", undefined],
    ["chmod 1777 a", "a", "every user can write to a"],
    ["chmod 1777 a; ln -s a/. link", "link", "every user can write to a"],
    ["chmod 777 a; ln -s a/b link", "link/../file", "every user can write to a"],
    ["chmod 777 a", "a/b", "every user can write to a"],
    ["chmod 777 a", "a/new", "every user can write to a"],
    ["touch a/file; chmod 666 a/file", "a/file", "every user can write to a/file"],
    ["chmod 777 a; mkdir safe; ln -s ../safe a/hop; ln -s $PWD/a/hop link", "link", "every user can write to a"],
  ])("after `%s`, the problem of %s is: %s", (script, path, problem) => {
    expect(problemsAfter(script, path)).toEqual([problem, problem]);
  });

  test.skipIf(process.geteuid?.() !== 0).each([
    ["chown 4242 a", "a belongs to another user (uid 4242)", false],
    ["chgrp 4242 a; chmod 775 a", "the group 4242 can write to a", false],
    ["chmod 1777 a; chown 4242 a/b", "a/b belongs to another user (uid 4242)", true],
    ["chmod 1777 a; mv a/b c; ln -s ../c a/b; chown -h 4242 a/b", "a/b belongs to another user (uid 4242)", true],
  ])("after `%s`, %s", (script, problem, isAlsoWhenShared) => {
    expect(problemsAfter(script, "a/b")).toEqual([problem, isAlsoWhenShared ? problem : undefined]);
  });

  test("the error says what to do", () => {
    expect(() => assertPrivatePath("/tmp")).toThrow(/^cannot trust \/tmp: every user can write .*chmod go-w/);
  });
});
