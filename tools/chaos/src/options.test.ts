import { describe, expect, it } from "vitest";
import { NEMESES } from "./nemesis/nemeses.ts";
import { optionsOf } from "./options.ts";

const of = (...argv: string[]) => optionsOf(argv, () => 5);

describe("optionsOf", () => {
  it("the defaults include every nemesis and a random seed", () => {
    const expected = {
      minutes: 10,
      nodes: [3, 5],
      seed: 5,
      nemeses: [...NEMESES.keys()],
      network: "proxy",
      keep: false,
    };
    expect(of()).toMatchObject(expected);
  });

  it("options are read after the dashes of a package manager", () => {
    const given = of("--", "--minutes", "0.5", "--nodes", "1,3", "--seed", "0", "--nemesis", "kill,pause", "--keep");
    expect(given).toMatchObject({ minutes: 0.5, nodes: [1, 3], seed: 0, nemeses: ["kill", "pause"], keep: true });
  });

  it("rollouts have fewer nemeses, and need programs that the nodes can reach", () => {
    expect(of("--rollouts")).toMatchObject({ rollouts: true, nemeses: ["kill", "pause"] });
    expect(() => of("--rollouts", "--network=namespaces")).toThrow("--network proxy");
  });

  it("a run for progress restarts and partitions the servers, and needs rollouts", () => {
    expect(of("--rollouts", "--progress").nemeses).toEqual(["kill", "partition", "rolling-restart"]);
    expect(() => of("--progress")).toThrow("--rollouts");
  });

  it.each([
    ["--minutes", "soon"],
    ["--minutes", ""],
    ["--nodes", "3,x"],
    ["--nodes", "2.5"],
    ["--nodes", "0"],
    ["--seed", "-1"],
    ["--nemesis", "kil"],
    ["--network", "radio"],
    ["--colour", "red"],
  ])("%s %s is rejected", (name, value) => {
    expect(() => of(`${name}=${value}`)).toThrow(name.slice(2));
  });
});
