import {
  DisterError,
  type ErrorCode,
  isDisterError,
  LIMITS,
  type NodeId,
  type NodeInfo,
  type PeerRpc,
} from "@dister/types";
import { checkNoSurplus } from "@dister/types/internal/arguments";
import { expect, expectEqual, openSuite, type Suite } from "./suite.ts";
import type { TransportLab, TransportNode } from "./transport.ts";

/** A node with access to its transport and its calls. */
export interface PeerNode extends TransportNode {
  readonly rpc: PeerRpc;
}

/** Creates nodes that can call each other. */
export interface PeerLab extends TransportLab {
  start(id: NodeId, options?: Parameters<TransportLab["start"]>[1]): Promise<PeerNode>;
}

const A = "00000000000000AA";
const B = "00000000000000BB";
const C = "00000000000000CC";
const bytes = (...values: number[]): Uint8Array => Uint8Array.from(values);
const never = (): Promise<Uint8Array> => new Promise(() => {});

const NOTHING = {
  message: () => {},
  peerUp: () => {},
  peerDown: () => {},
  peerProgress: () => {},
  snapshot: () => Promise.reject(new Error("no snapshot here")),
};

async function start(lab: PeerLab, id: NodeId, group = "g"): Promise<PeerNode> {
  const node = await lab.start(id, { group });
  node.transport.bind(NOTHING);
  return node;
}

async function pair(lab: PeerLab): Promise<{ a: PeerNode; b: PeerNode }> {
  const a = await start(lab, A);
  const b = await start(lab, B);
  a.transport.setPeer(B, b.address);
  b.transport.setPeer(A, a.address);
  await lab.until(() => a.transport.isUp(B) && b.transport.isUp(A), "both are connected");
  return { a, b };
}

interface Outcome<T> {
  value?: T;
  error?: unknown;
}

function follow<T>(promise: Promise<T>): Outcome<T> {
  const outcome: Outcome<T> = {};
  promise.then(
    (value) => {
      outcome.value = value;
    },
    (error: unknown) => {
      outcome.error = error;
    },
  );
  return outcome;
}

const over = (outcome: Outcome<unknown>): boolean => outcome.value !== undefined || outcome.error !== undefined;

async function ended<T>(lab: PeerLab, promise: Promise<T>): Promise<Outcome<T>> {
  const outcome = follow(promise);
  await lab.until(() => over(outcome), "the call ends");
  return outcome;
}

function expectCode(outcome: Outcome<unknown>, code: ErrorCode): DisterError {
  expect(
    isDisterError(outcome.error, code),
    `expected ${code}, got ${outcome.error instanceof Error ? outcome.error.message : "a reply"}`,
  );
  return outcome.error;
}

/** Tests for every {@link PeerRpc}, together with the transport that connects it to its peers. */
export function peerRpcConformance(suite: Suite<PeerLab>, ...surplus: undefined[]): void {
  checkNoSurplus(surplus);
  const check = openSuite("PeerRpc", suite);
  answerChecks(check);
  failureChecks(check);
  helloChecks(check);
}

type LabCheck = (name: string, run: (lab: PeerLab) => Promise<void>) => void;

function answerChecks(check: LabCheck): void {
  check("a call returns the bytes of the handler, which gets the caller's node info", async (lab) => {
    const { a, b } = await pair(lab);
    let asked: NodeInfo | undefined;
    b.rpc.serve("double", (from, body) => {
      asked = from;
      return Promise.resolve(body.map((byte) => byte * 2));
    });
    const { value } = await ended(lab, a.rpc.call(B, "double", bytes(1, 2, 100), { timeoutMs: 5_000 }));
    expectEqual([...value!], [2, 4, 200], "answer");
    expectEqual(asked?.id, A, "caller");
    expect(asked?.ip !== "", "the caller has an address");
  });

  check("empty and large bodies arrive unchanged in both directions", async (lab) => {
    const { a, b } = await pair(lab);
    b.rpc.serve("echo", (_from, body) => Promise.resolve(body));
    const large = Uint8Array.from({ length: 3 * 1024 * 1024 }, (_, at) => at % 251);
    for (const body of [bytes(), large]) {
      const { value } = await ended(lab, a.rpc.call(B, "echo", body, { timeoutMs: 5_000 }));
      expectEqual(value?.length, body.length, "bytes");
      expect(
        body.every((byte, at) => byte === value?.[at]),
        "the same bytes",
      );
    }
  });

  check("a slow call does not block another; replies arrive in any order", async (lab) => {
    const { a, b } = await pair(lab);
    const { promise: slow, resolve: release } = Promise.withResolvers<void>();
    b.rpc.serve("slow", () => slow.then(() => bytes(1)));
    b.rpc.serve("fast", () => Promise.resolve(bytes(2)));
    const first = follow(a.rpc.call(B, "slow", bytes(), { timeoutMs: 5_000 }));
    const second = await ended(lab, a.rpc.call(B, "fast", bytes(), { timeoutMs: 5_000 }));
    expectEqual([...second.value!], [2], "the fast reply");
    expect(!over(first), "the slow call is pending");
    release();
    await lab.until(() => over(first), "the slow call ends");
    expectEqual([...first.value!], [1], "the slow reply");
  });

  check("a call directly after setPeer waits for the connection", async (lab) => {
    const a = await start(lab, A);
    const b = await start(lab, B);
    b.rpc.serve("echo", (_from, body) => Promise.resolve(body));
    a.transport.setPeer(B, b.address);
    const { value } = await ended(lab, a.rpc.call(B, "echo", bytes(7), { timeoutMs: 5_000 }));
    expectEqual([...value!], [7], "answer");
  });
}

function failureChecks(check: LabCheck): void {
  check("the signal of a handler aborts when its caller has closed the connection", async (lab) => {
    const { a, b } = await pair(lab);
    let signal: AbortSignal | undefined;
    b.rpc.serve("wait", (_from, _body, closed) => {
      signal = closed;
      return never();
    });
    follow(a.rpc.call(B, "wait", bytes(), { timeoutMs: 600_000 }));
    await lab.until(() => signal !== undefined, "the handler runs");
    const first = signal;
    signal = undefined as AbortSignal | undefined;
    follow(a.rpc.call(B, "wait", bytes(), { timeoutMs: 600_000 }));
    await lab.until(() => signal !== undefined, "the second handler runs");
    expect(signal === first, "the calls of a connection share the signal");
    expect(signal?.aborted === false, "the signal has not aborted yet");
    a.transport.removePeer(B);
    await lab.until(() => signal?.aborted === true, "the signal aborts");
  });

  check("a DisterError of the peer arrives with code, details, and message", async (lab) => {
    const { a, b } = await pair(lab);
    b.rpc.serve("refuse", () =>
      Promise.reject(new DisterError("DISTER_ERR_BOOTSTRAP", { reason: "no", n: 3, yes: true, none: null })),
    );
    const error = expectCode(
      await ended(lab, a.rpc.call(B, "refuse", bytes(), { timeoutMs: 5_000 })),
      "DISTER_ERR_BOOTSTRAP",
    );
    expectEqual(error.details, { reason: "no", n: 3, yes: true, none: null }, "details");
    expectEqual(error.message, "bootstrap proposal rejected: no", "message");
  });

  check("other errors arrive as internal errors without their text", async (lab) => {
    const { a, b } = await pair(lab);
    b.rpc.serve("fail", () => Promise.reject(new Error("the password is hunter2")));
    const error = expectCode(
      await ended(lab, a.rpc.call(B, "fail", bytes(), { timeoutMs: 5_000 })),
      "DISTER_ERR_INTERNAL",
    );
    expect(!`${error.message}${JSON.stringify(error.details)}`.includes("hunter2"), "no text of the peer");
  });

  check("a peer without any method is still starting, and counts as unreachable", async (lab) => {
    const { a } = await pair(lab);
    const call = a.rpc.call(B, "echo", bytes(), { timeoutMs: 5_000 });
    expectEqual(expectCode(await ended(lab, call), "DISTER_ERR_PEER_UNREACHABLE").effect, "none", "the effect");
  });

  check("a call of an unknown method fails with its own code", async (lab) => {
    const { a, b } = await pair(lab);
    b.rpc.serve("echo", async (_from, body) => body);
    const error = expectCode(
      await ended(lab, a.rpc.call(B, "constructor", bytes(), { timeoutMs: 5_000 })),
      "DISTER_ERR_PEER_METHOD",
    );
    expectEqual(error.details["method"], "constructor", "the method");
  });

  check("a call without a reply ends at its timeout", async (lab) => {
    const { a, b } = await pair(lab);
    b.rpc.serve("never", never);
    expectCode(await ended(lab, a.rpc.call(B, "never", bytes(), { timeoutMs: 50 })), "DISTER_ERR_TIMEOUT");
  });

  check(
    "the end of a peer rejects its pending calls at once and reports that they may have been received",
    async (lab) => {
      const { a, b } = await pair(lab);
      let taken = 0;
      b.rpc.serve("never", () => {
        taken++;
        return never();
      });
      const calls = [1, 2, 3].map(() => follow(a.rpc.call(B, "never", bytes(), { timeoutMs: 600_000 })));
      await lab.until(() => taken === 3, "the peer has received all calls");
      await b.stop();
      await lab.until(() => calls.every(over), "all end");
      for (const call of calls) {
        expectEqual(expectCode(call, "DISTER_ERR_PEER_UNREACHABLE").details["sent"], true, "sent");
      }
    },
  );

  check("a call to an unknown or stopped peer fails as unreachable and not sent", async (lab) => {
    const { a, b } = await pair(lab);
    await b.stop();
    await lab.until(() => !a.transport.isUp(B), "the disconnect is detected");
    for (const id of [B, C]) {
      const outcome = await ended(lab, a.rpc.call(id, "echo", bytes(), { timeoutMs: 5_000 }));
      expectEqual(expectCode(outcome, "DISTER_ERR_PEER_UNREACHABLE").details["sent"], false, "sent");
    }
  });

  check("a call above the limit of pending calls fails as busy", async (lab) => {
    const { a, b } = await pair(lab);
    b.rpc.serve("never", never);
    const open = Array.from({ length: LIMITS.peerCallsMax }, () =>
      follow(a.rpc.call(B, "never", bytes(), { timeoutMs: 600_000 })),
    );
    expectCode(await ended(lab, a.rpc.call(B, "never", bytes(), { timeoutMs: 5_000 })), "DISTER_ERR_BUSY");
    expect(!open.some(over), "the other calls are pending");
  });
}

function helloChecks(check: LabCheck): void {
  check("hello returns the node info of an address that is not a peer yet", async (lab) => {
    const a = await start(lab, A);
    const b = await start(lab, B);
    const address = { host: b.address.host, raftPort: b.address.ports.raft };
    const { value } = await ended(lab, a.rpc.hello(address));
    expectEqual([value?.id, value?.group, value?.ip], [B, "g", b.address.host], "node info");
    expectEqual(value?.ports.raft, b.rpc.ports().raft, "port");
  });

  check(
    "hello to an unused address, to another group, and to the node itself fail with different errors",
    async (lab) => {
      const a = await start(lab, A);
      const b = await start(lab, B, "other");
      const gone = await start(lab, C);
      await gone.stop();
      const to = (node: PeerNode) => ({ host: node.address.host, raftPort: node.address.ports.raft });
      expectCode(await ended(lab, a.rpc.hello(to(gone))), "DISTER_ERR_PEER_UNREACHABLE");
      expectCode(await ended(lab, a.rpc.hello(to(b))), "DISTER_ERR_HANDSHAKE");
      const self = expectCode(await ended(lab, a.rpc.hello(to(a))), "DISTER_ERR_HANDSHAKE");
      expectEqual(self.details["reason"], "this is the node itself", "reason");
      expectEqual(self.details["itself"], true, "itself");
      const otherGroup = expectCode(await ended(lab, a.rpc.hello(to(b))), "DISTER_ERR_HANDSHAKE");
      expectEqual(otherGroup.details["itself"] ?? false, false, "itself for another group");
    },
  );
}
