// One server with access control, the Consul API, and DNS, and a state of a chosen size.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { Agent, type IncomingMessage, request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { SeededRng } from "@dister/testing";
import { reservePorts } from "@dister/testing/internal";
import { type CallParameters, type OperationName, requestTarget } from "@dister/types/internal";
import { Chance } from "../releases/chance.ts";
import { System } from "../systems.ts";

export interface Input {
  readonly query?: CallParameters;
  readonly body?: unknown;
  /** Default: the token of the site. */
  readonly token?: string;
}

export interface SiteOptions {
  /** A checkout whose programs are built. */
  readonly root: string;
  /** 1 for the usual size. */
  readonly scale: number;
  readonly seed: number;
}

export class Site {
  readonly root: string;
  readonly scale: number;
  readonly chance: Chance;
  readonly ports: Readonly<Record<"api" | "consul" | "dns", number>>;
  /** For the files of commands. */
  readonly directory: string = mkdtempSync(join(tmpdir(), "dister-bench-"));
  /** The secret of a token with all rights. */
  token = "";
  readonly #system: System;
  readonly #agent = new Agent({ keepAlive: true });

  static async start(options: SiteOptions): Promise<Site> {
    const [consul, dns] = (await reservePorts(2)) as [number, number];
    const system = await System.dister("dister", {
      program: [process.execPath, join(options.root, "apps/cli/bin/disterd.js")],
      nodes: 1,
      firstFlags: [`--ConsulPort=${consul}`, `--DnsPort=${dns}`],
    });
    return new Site(options, system, { api: system.ports[0]!, consul, dns });
  }

  private constructor({ root, scale, seed }: SiteOptions, system: System, ports: Site["ports"]) {
    this.root = root;
    this.scale = scale;
    this.chance = new Chance(new SeededRng(seed));
    this.ports = ports;
    this.#system = system;
  }

  get url(): string {
    return `http://127.0.0.1:${this.ports.api}`;
  }

  /** Calls an operation over HTTP, and returns the data of its reply. */
  async call<Data>(name: OperationName, input: Input = {}): Promise<Data> {
    return dataOf(await this.open(name, input));
  }

  /** As {@link call}, but leaves the reply unread. */
  open(name: OperationName, { query, body, token }: Input): Promise<IncomingMessage> {
    return this.#send({ port: this.ports.api, ...requestTarget(name, query) }, body, token);
  }

  /** @param line - a method, and a path below `/v1/`, such as `GET kv/a`. */
  async consul<Data>(line: string, body?: unknown): Promise<Data> {
    const [method, path] = line.split(" ") as [string, string];
    return dataOf(await this.#send({ port: this.ports.consul, method, path: `/v1/${path}` }, body));
  }

  /** Writes a file, and returns its path. */
  file(name: string, content: string | Uint8Array): string {
    const path = join(this.directory, name);
    writeFileSync(path, content);
    return path;
  }

  async stop(): Promise<void> {
    this.#agent.destroy();
    await this.#system.stop();
    rmSync(this.directory, { recursive: true });
  }

  /** @throws Error unless the status is one of success. */
  async #send(
    target: { port: number; method: string; path: string },
    body: unknown,
    token = this.token,
  ): Promise<IncomingMessage> {
    const isJson = typeof body === "object";
    const headers = {
      ...(token && { authorization: `Bearer ${token}` }),
      ...(isJson && { "content-type": "application/json" }),
    };
    const reply = await new Promise<IncomingMessage>((resolve, reject) => {
      request({ ...target, host: "127.0.0.1", headers, agent: this.#agent }, resolve)
        .on("error", reject)
        .end(isJson ? JSON.stringify(body) : body);
    });
    if (reply.statusCode! < 300) return reply;
    throw new Error(`${target.method} ${target.path} has the status ${reply.statusCode}: ${await text(reply)}`);
  }
}

/** Returns the value of a reply in JSON, and the text of any other reply. */
export async function dataOf<Data>(reply: IncomingMessage): Promise<Data> {
  const body = await text(reply);
  return (body !== "" && reply.headers["content-type"]?.includes("json") ? JSON.parse(body) : body) as Data;
}
