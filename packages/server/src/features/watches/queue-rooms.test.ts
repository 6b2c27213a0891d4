import { expect, it } from "vitest";
import { QueueRooms } from "./queue-rooms.ts";

it("callers that queue all the changes they can leave room for another one, and get it back", () => {
  const rooms = new QueueRooms(1_000);
  const fill = (caller: string): number => {
    let bytes = 0;
    while (rooms.of(caller).take(10)) bytes += 10;
    return bytes;
  };
  expect(["a", "b", "c"].map(fill)).toEqual([500, 250, 120]);
  expect(rooms.of("modest").take(50)).toBe(true);
  rooms.of("a").release(500);
  expect(fill("a")).toBe(290);
});
