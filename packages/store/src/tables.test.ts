import { expect, test } from "vitest";
import { END_TAG, HEADER_TAG } from "./snapshot/records.ts";
import { HEAD_TABLE } from "./sqlite/schema.ts";
import { TABLES } from "./tables.ts";

test("each table has its own tag and its own tables in the database", () => {
  const tags = [HEADER_TAG, END_TAG, ...TABLES.map(({ tag }) => tag)];
  const names = [HEAD_TABLE, ...TABLES.flatMap(({ sqlTables }) => sqlTables)];
  expect([[...new Set(tags)], [...new Set(names)]]).toEqual([tags, names]);
  expect(Math.max(...tags)).toBe(END_TAG);
});
