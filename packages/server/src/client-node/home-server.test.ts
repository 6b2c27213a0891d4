import { expect, it } from "vitest";
import { HomeServer } from "./home-server.ts";

/** Returns the turns of a node that follows B, for each set of connected servers. */
function turns(home: HomeServer, ...sets: string[]): string {
  return sets.map((set) => home.takeTurn("B", () => set.split("")) ?? "-").join("");
}

function afterLossOf(...servers: string[]): HomeServer {
  const home = new HomeServer();
  for (const server of servers) home.lost(server, (id) => id !== "removed");
  return home;
}

it("a node tries its lost server once for each new connection", () => {
  expect(turns(afterLossOf("A"), "BC", "BC", "ABC", "ABC", "BC", "ABC")).toBe("--A--A");
});

it("a node does not go back to a server that has failed without a restart", () => {
  expect(turns(afterLossOf("A"), "ABC", "ABC")).toBe("--");
});

it("the first lost server stays the home, unless it was removed", () => {
  expect(turns(afterLossOf("A", "C"), "B", "BC", "ABC")).toBe("--A");
  expect(turns(afterLossOf("removed", "C"), "B", "BC")).toBe("-C");
});

it("a node that has returned has no home until its next loss", () => {
  const home = afterLossOf("A");
  home.takeTurn("A", () => ["A"]);
  expect(turns(home, "B", "AB")).toBe("--");
});
