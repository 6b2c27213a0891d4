import { DisterError } from "@dister/types";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { Capture } from "../../test/capture.ts";
import { CommandError } from "./failure.ts";
import type { Io } from "./io.ts";
import { watch } from "./polling.ts";
import type { View } from "./view.ts";

const URLS = ["http://10.0.0.1:4168"];
const NOON_MS = Date.UTC(2026, 10, 22, 12, 0, 0, 500);

/** A watch with a clock that advances when a timer is set, and with replies in a fixed order. */
class Scene {
  readonly io: Capture;
  nowMs = NOON_MS;
  requests = 0;
  readonly #replies: (View | Error)[];

  constructor(
    terminal: { readonly rows?: number; readonly columns?: number } | undefined,
    ...replies: (View | Error)[]
  ) {
    this.io = new Capture();
    if (terminal !== undefined) Object.assign(this.io.stdout, { isTTY: true, ...terminal });
    this.#replies = replies;
  }

  /** Watches until the last reply, then sends the signal. */
  run(json = false): Promise<number> {
    const load = (): Promise<View> => {
      const reply = this.#replies[this.requests]!;
      this.requests++;
      if (this.requests === this.#replies.length) queueMicrotask(() => this.io.signal());
      return reply instanceof Error ? Promise.reject(reply) : Promise.resolve(reply);
    };
    const setTimer = (ms: number, fire: () => void) => {
      this.nowMs += ms;
      const immediate = setImmediate(fire);
      return { cancel: () => clearImmediate(immediate) };
    };
    const io: Io = this.io;
    return watch(load, { json, urls: URLS }, { io, clock: { wallMs: () => this.nowMs, setTimer } });
  }
}

const view = (rows: Record<string, string>, more: Partial<View> = {}): View => ({
  data: rows,
  heading: `${Object.keys(rows).length} rows`,
  columns: [{ title: "Id" }, { title: "State" }],
  rows: Object.entries(rows).map(([key, state]) => ({ key, cells: [key, state] })),
  ...more,
});
const unreachable = new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer: URLS[0]!, reason: "ECONNREFUSED" });
const silent = (timeoutMs: number) => new DisterError("DISTER_ERR_TIMEOUT", { what: "GET /service", timeoutMs });

let scene: Scene;
beforeEach(() => {
  scene = new Scene(undefined);
});
// A remaining listener would keep a signal from ending the process.
afterEach(() => expect(scene.io.listeners).toBe(0));

describe("a watch with a pipe as output", () => {
  test("prints the table first, then each new, changed, and removed row with the time", async () => {
    const other = { a: "draining", b: "passing", c: "unknown" };
    scene = new Scene(
      undefined,
      view({ a: "passing", b: "passing" }),
      view(other),
      view(other),
      view({ a: "draining" }),
    );
    expect(await scene.run()).toBe(0);
    expect(scene.io.out.split("\n")).toEqual([
      "2 rows",
      "",
      "Id  State",
      "a   passing",
      "b   passing",
      "2026-11-22T12:00:01Z now 3 rows",
      "2026-11-22T12:00:01Z now a   draining",
      "2026-11-22T12:00:01Z new c   unknown",
      "2026-11-22T12:00:03Z now 1 rows",
      "2026-11-22T12:00:03Z gone b   passing",
      "2026-11-22T12:00:03Z gone c   unknown",
      "",
    ]);
    expect(scene.io.err).toBe("");
  });

  test("ignores changed measurements and lines below the table", async () => {
    const measured = (ms: string, state = "passing") =>
      view({ a: ms }, { rows: [{ key: "a", cells: [ms, state], compared: state }], below: [`drew ${ms}`] });
    scene = new Scene(undefined, measured("1 ms"), measured("2 ms"), measured("3 ms", "critical"));
    expect(await scene.run()).toBe(0);
    expect(scene.io.out.split("\n").slice(5)).toEqual(["drew 1 ms", "2026-11-22T12:00:02Z now 3 ms  critical", ""]);
  });

  test("reports a failure once on standard error, then the recovery, and continues", async () => {
    scene = new Scene(
      undefined,
      unreachable,
      unreachable,
      view({ a: "passing" }),
      silent(1_999),
      silent(1_998),
      view({ a: "critical" }),
      view({ a: "critical" }),
    );
    expect(await scene.run()).toBe(0);
    expect(scene.io.err.split("\n")).toEqual([
      "2026-11-22T12:00:00Z ERROR: connect to dister api failed; no answer from http://10.0.0.1:4168: ECONNREFUSED",
      "2026-11-22T12:00:02Z recovered",
      "2026-11-22T12:00:03Z ERROR: GET /service took longer than 1999 ms",
      "2026-11-22T12:00:05Z recovered",
      "",
    ]);
    expect(scene.io.out).toMatch(/\n2026-11-22T12:00:05Z now a {3}critical\n$/);
  });

  test("continues if the service is removed", async () => {
    const notFound = new DisterError("DISTER_ERR_SERVICE_NOT_FOUND", { name: "web" });
    scene = new Scene(undefined, view({ a: "passing" }), notFound, view({ a: "passing" }));
    expect(await scene.run()).toBe(0);
    expect(scene.io.err).toContain("ERROR: no service named 'web'\n");
  });

  test("reports stale data of a client node once, and the end of it", async () => {
    const stale = (ageMs: number) => view({ a: "passing" }, { metadata: { stale: true, ageMs } });
    scene = new Scene(undefined, view({ a: "passing" }), stale(5_000), stale(6_000), view({ a: "passing" }));
    await scene.run();
    const stale5s = "stale data: no leader has confirmed the state of this node for 5.0 s";
    expect(scene.io.out.split("\n").slice(4)).toEqual([
      `2026-11-22T12:00:01Z now ${stale5s}`,
      "2026-11-22T12:00:03Z now up to date",
      "",
    ]);
  });

  test("escapes control characters", async () => {
    scene = new Scene(undefined, view({ a: "1" }), view({ a: "\u001b[2J" }, { heading: "\u001b]0;x" }));
    await scene.run();
    expect(scene.io.out).not.toContain("\u001b");
    expect(scene.io.out).toContain("now a   \\u001b[2J");
  });
});

describe("a watch ends", () => {
  test.each([
    new DisterError("DISTER_ERR_SERVICE_NOT_FOUND", { name: "web" }),
    new CommandError("DISTER_ERR_INVALID", "wrong", 2),
    new TypeError("a bug"),
  ])("if the first request fails for good: %s", async (error) => {
    scene = new Scene(undefined, error, view({}));
    await expect(scene.run()).rejects.toBe(error);
    expect([scene.requests, scene.io.out]).toEqual([1, ""]);
  });

  test("on an unexpected error in a later request", async () => {
    const bug = new TypeError("a bug");
    scene = new Scene(undefined, view({}), bug, view({}));
    await expect(scene.run()).rejects.toBe(bug);
  });

  test("on a signal during a request", async () => {
    const io = new Capture();
    const never = (signal: AbortSignal): Promise<View> =>
      new Promise((_resolve, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
    const clock = { wallMs: () => NOON_MS, setTimer: () => ({ cancel: () => {} }) };
    const ended = watch(never, { json: false, urls: URLS }, { io, clock });
    io.signal();
    expect(await ended).toBe(0);
    expect([io.out, io.err, io.listeners]).toEqual(["", "", 0]);
  });

  test("on a signal between requests", async () => {
    const io = new Capture();
    const timers = { set: 0, cancelled: 0 };
    const clock = {
      wallMs: () => NOON_MS,
      setTimer: () => {
        timers.set++;
        queueMicrotask(() => io.signal());
        return { cancel: () => void timers.cancelled++ };
      },
    };
    expect(await watch(async () => view({}), { json: false, urls: URLS }, { io, clock })).toBe(0);
    expect(timers).toEqual({ set: 1, cancelled: 1 });
  });
});

describe("a watch with --json", () => {
  test("prints one document per line for each change, and one when a failure starts", async () => {
    const [a, b] = [view({ a: "passing" }), view({ a: "critical" })];
    scene = new Scene(undefined, a, a, b, unreachable, unreachable, b);
    expect(await scene.run(true)).toBe(0);
    const documents = scene.io.out.trimEnd().split("\n");
    expect(documents.map((line) => JSON.parse(line))).toEqual([
      { result: 1, message: "ok", data: { a: "passing" } },
      { result: 1, message: "ok", data: { a: "critical" } },
      { result: 0, message: "connect to dister api failed", code: "DISTER_ERR_PEER_UNREACHABLE" },
      { result: 1, message: "ok", data: { a: "critical" } },
    ]);
    expect(scene.io.err).toBe("");
  });

  test("includes the age of stale data, but does not report a growing age", async () => {
    const stale = (ageMs: number) => view({}, { metadata: { stale: true, ageMs } });
    scene = new Scene(undefined, stale(5_000), stale(6_000), view({}));
    await scene.run(true);
    expect(scene.io.out.trimEnd().split("\n")).toEqual([
      '{"result":1,"message":"ok","data":{},"stale":true,"ageMs":5000}',
      '{"result":1,"message":"ok","data":{}}',
    ]);
  });

  test("reports changes that are not part of the table", async () => {
    scene = new Scene(undefined, view({ a: "passing" }), view({ a: "passing" }, { data: { meta: 2 } }));
    await scene.run(true);
    expect(scene.io.out.trimEnd().split("\n")).toHaveLength(2);
  });

  test("ignores changed measurements", async () => {
    const measured = (ms: number) => view({}, { data: { ms }, rows: [{ key: "a", cells: [`${ms}`], compared: "a" }] });
    scene = new Scene(undefined, measured(1), measured(2));
    await scene.run(true);
    expect(scene.io.out).toBe('{"result":1,"message":"ok","data":{"ms":1}}\n');
  });
});

/** Splits the output into frames; each one overwrites the previous one. */
function frames(out: string): string[][] {
  const parts = out.split("\u001b[?7h");
  expect(parts.pop()).toBe("");
  return parts.map((part, position) => {
    const start = `${position === 0 ? "\u001b[2J" : ""}\u001b[?7l\u001b[H`;
    expect(part.startsWith(start)).toBe(true);
    expect(part.endsWith("\u001b[K\n\u001b[J")).toBe(true);
    return part.slice(start.length, -"\u001b[K\n\u001b[J".length).split("\u001b[K\n");
  });
}

describe("a watch on a terminal", () => {
  const HEAD = "polling http://10.0.0.1:4168 every second; last change 2026-11-22T12:00:00Z; Ctrl-C to stop";

  test("redraws the table only after a change", async () => {
    scene = new Scene({ rows: 24 }, view({ a: "passing" }), view({ a: "passing" }), view({ a: "critical" }));
    expect(await scene.run()).toBe(0);
    expect(frames(scene.io.out)).toEqual([
      [HEAD, "", "1 rows", "", "Id  State", "a   passing"],
      [HEAD.replace("12:00:00Z", "12:00:02Z"), "", "1 rows", "", "Id  State", "a   critical"],
    ]);
  });

  test("shows the last result and the start of a failure until the node answers again", async () => {
    scene = new Scene({ rows: 24 }, view({ a: "passing" }), silent(2_000), unreachable, view({ a: "passing" }));
    await scene.run();
    const table = ["", "1 rows", "", "Id  State", "a   passing"];
    const since = "since 2026-11-22T12:00:01Z";
    const old = "showing the last result";
    const refused = "ERROR: connect to dister api failed; no answer from http://10.0.0.1:4168: ECONNREFUSED";
    expect(frames(scene.io.out)).toEqual([
      [HEAD, ...table],
      [HEAD, `${since}: ERROR: GET /service took longer than 2000 ms; ${old}`, ...table],
      [HEAD, `${since}: ${refused}; ${old}`, ...table],
      [HEAD, ...table],
    ]);
    expect(scene.io.err).toBe("");
  });

  test("reports a failure of the first request", async () => {
    scene = new Scene({ rows: 24 }, unreachable, view({}));
    await scene.run();
    expect(frames(scene.io.out)[0]).toEqual([
      "polling http://10.0.0.1:4168 every second; Ctrl-C to stop",
      "since 2026-11-22T12:00:00Z: ERROR: connect to dister api failed; no answer from http://10.0.0.1:4168: ECONNREFUSED",
    ]);
  });

  test("shows the growing age of stale data", async () => {
    const stale = (ageMs: number) => view({ a: "1" }, { metadata: { stale: true, ageMs } });
    scene = new Scene({ rows: 24 }, stale(5_000), stale(6_000));
    await scene.run();
    expect(frames(scene.io.out).map((frame) => frame.at(-1))).toEqual([
      expect.stringMatching(/^stale data: .* for 5\.0 s$/),
      expect.stringMatching(/^stale data: .* for 6\.0 s$/),
    ]);
  });

  test.each([
    [{ rows: 5 }, 4],
    [{ rows: 1 }, 2],
    [{ rows: 0 }, 23],
    [{}, 23],
  ])("with the size %j shows at most %d lines and the number of omitted lines", async (terminal, shown) => {
    const many = Object.fromEntries(Array.from({ length: 40 }, (_, i) => [`i${i}`, "passing"]));
    scene = new Scene(terminal, view(many), view(many));
    await scene.run();
    const [frame] = frames(scene.io.out);
    expect(frame).toHaveLength(shown);
    expect(frame!.at(-1)).toBe(`${45 - (shown - 1)} more lines`);
  });

  test.each<[number, number, string[]]>([
    [20, 24, ["Id  State", "a   passing for long", "b   critical", ""]],
    [19, 24, ["Id  State", "a   passing for long", "b   critical", "long lines are truncated"]],
    [19, 7, ["Id  State", "2 more lines; long lines are truncated"]],
    [0, 24, ["Id  State", "a   passing for long", "b   critical", ""]],
  ])("with %d columns and %d rows reports truncated lines", async (columns, rows, shown) => {
    const rowsOf = view({ a: "passing for long", b: "critical" });
    scene = new Scene({ rows, columns }, rowsOf, rowsOf);
    await scene.run();
    expect(frames(scene.io.out)).toEqual([[HEAD, "", "2 rows", "", ...shown.filter((line) => line !== "")]]);
  });

  test("redraws after its width has changed", async () => {
    const terminal = { rows: 24, columns: 100 };
    scene = new Scene(terminal, view({ a: "1" }), view({ a: "1" }), view({ a: "1" }));
    const write = scene.io.stdout.write.bind(scene.io.stdout);
    Object.assign(scene.io.stdout, {
      write: (text: string) => {
        write(text);
        Object.assign(scene.io.stdout, { columns: 200 });
      },
    });
    await scene.run();
    expect(frames(scene.io.out)).toHaveLength(2);
  });

  test("redraws after its height has changed", async () => {
    const terminal = { rows: 24 };
    scene = new Scene(terminal, view({ a: "1" }), view({ a: "1" }), view({ a: "1" }));
    const write = scene.io.stdout.write.bind(scene.io.stdout);
    Object.assign(scene.io.stdout, {
      write: (text: string) => {
        write(text);
        Object.assign(scene.io.stdout, { rows: 4 });
      },
    });
    await scene.run();
    expect(frames(scene.io.out).map((frame) => frame.length)).toEqual([6, 3]);
  });
});
