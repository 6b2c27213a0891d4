import { MinimalReporter, type TestCase } from "vitest/node";

const WHY_SKIPPED =
  "Tests are skipped if a filter leaves them out, or if this machine lacks what they need. --reporter=verbose lists them.";

/**
 * Prints the failures, and then the plain count `N passed, N failed`, with `, N skipped` where there are any, as the very last line of a test run.
 * Counts every test once, every file or suite that failed outside a test (an import error, a failing hook, a crashed worker)
 * as one failure, and every error that belongs to no file as one failure.
 */
export default class ClosingLine extends MinimalReporter {
  /** The closing line replaces the summary of Vitest. */
  override reportTestSummary(): void {}

  /** Vitest reports the tests that the filter for the tag `slow` leaves out as skipped, which would hide those that this machine cannot run. */
  #isSelected({ tags }: TestCase): boolean {
    return String(this.ctx.config.tagsFilter) !== (tags.includes("slow") ? "not slow" : "slow");
  }

  override onTestRunEnd(...[modules, errors, reason]: Parameters<MinimalReporter["onTestRunEnd"]>): void {
    super.onTestRunEnd(modules, errors, reason);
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
    if (skipped > 0) this.log(WHY_SKIPPED);
    const line = `${count.passed} passed, ${count.failed} failed${skipped > 0 ? `, ${skipped} skipped` : ""}\n`;
    process.once("exit", () => process.stdout.write(line));
  }
}
