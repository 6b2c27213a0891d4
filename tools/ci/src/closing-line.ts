import type { Reporter, TestCase, TestModule, Vitest } from "vitest/node";

/**
 * Prints the plain count `N passed, N failed`, with `, N skipped` where there are any, as the very last line of a test run.
 * Counts every test once, every file or suite that failed outside a test (an import error, a failing hook, a crashed worker)
 * as one failure, and every error that belongs to no file as one failure.
 */
export default class ClosingLine implements Reporter {
  #tagsFilter = "";

  onInit({ config }: Vitest): void {
    this.#tagsFilter = String(config.tagsFilter);
  }

  /** Vitest reports the tests that the filter for the tag `slow` leaves out as skipped, which would hide those that this machine cannot run. */
  #isSelected({ tags }: TestCase): boolean {
    return this.#tagsFilter !== (tags.includes("slow") ? "not slow" : "slow");
  }

  onTestRunEnd(modules: readonly TestModule[], errors: readonly unknown[]): void {
    const count = { passed: 0, failed: errors.length, skipped: 0, pending: 0 };
    for (const module of modules) {
      let here = 0;
      for (const test of module.children.allTests()) {
        if (this.#isSelected(test)) count[test.result().state]++;
        here++;
      }
      if (!module.ok() && (here === 0 || module.errors().length > 0)) count.failed++;
      // The tests of a suite whose hook has failed count as skipped.
      for (const suite of module.children.allSuites()) if (suite.errors().length > 0) count.failed++;
    }
    if (count.passed + count.failed === 0) process.exitCode = 1;
    const skipped = count.skipped + count.pending;
    const line = `${count.passed} passed, ${count.failed} failed${skipped > 0 ? `, ${skipped} skipped` : ""}\n`;
    process.once("exit", () => process.stdout.write(line));
  }
}
