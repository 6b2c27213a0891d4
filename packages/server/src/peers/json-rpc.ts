import { DisterError, type NodeId, type NodeInfo, type PeerRpc } from "@dister/types";
import { parseOrThrow } from "@dister/types/schemas";
import { type PeerCall, ruleOf } from "./peer-calls.ts";

/** Calls between nodes with small, infrequent JSON bodies. */
export class JsonRpc {
  readonly #rpc: Pick<PeerRpc, "serve" | "call">;

  constructor(rpc: Pick<PeerRpc, "serve" | "call">) {
    this.#rpc = rpc;
  }

  serve<Q, A>(method: PeerCall, handler: (from: NodeInfo, question: Q) => A | Promise<A>): void {
    const { question: schema } = ruleOf(method);
    this.#rpc.serve(method, async (from, body) => {
      const question = decode(body);
      return encode(
        await handler(from, (schema === undefined ? question : parseOrThrow(schema, question, method)) as Q),
      );
    });
  }

  async call<Q, A>(to: NodeId, method: PeerCall, question: Q, timeoutMs: number): Promise<A> {
    return decode(await this.#rpc.call(to, method, encode(question), { timeoutMs })) as A;
  }
}

function encode(value: unknown): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(value ?? null));
}

function decode(body: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(body));
  } catch (cause) {
    throw new DisterError("DISTER_ERR_MESSAGE", { reason: "a call's body is not JSON" }, { cause });
  }
}
