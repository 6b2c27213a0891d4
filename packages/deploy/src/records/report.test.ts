import { expect, test } from "vitest";
import { report } from "../../test/written-shop.ts";
import { problemText } from "./report.ts";

test("the text of a problem is found by its type, if there is a report", () => {
  const problems = (["unsaved", "outdated"] as const).map((type) => ({ type, text: `is ${type}` }));
  expect(problemText(report({ problems }), "outdated")).toBe("is outdated");
  expect(problemText(report({ problems }), "crashLoop")).toBeUndefined();
  expect(problemText(undefined, "outdated")).toBeUndefined();
});
