import { expect, test } from "vitest";
import { reportedNote, reportedOutput } from "./reported-output.ts";

test.each(["", "disk: full", "reported dead: twice"])("the note %j can be read back from the output", (note) => {
  expect(reportedNote(reportedOutput("warning", note))).toBe(note);
});

test("an output that only begins like a report stays whole", () => {
  expect(reportedNote("reported deadlock")).toBe("reported deadlock");
});
