// The router between two versions, with requests that are read from their headers as the proxy reads them, but without sockets.

import { ManualClock } from "@dister/testing";
import type { Pair, SavedTable } from "../src/index.ts";
import { Router } from "../src/internal.ts";
import { parseReply, parseRequest } from "../src/proxy/message-head.ts";
import { traitsOf } from "../src/proxy/request-traits.ts";
import { answerOf, VisitReader } from "../src/proxy/visits.ts";
import { cookieText } from "../src/routes/cookie.ts";
import { JUDGING } from "./stage.ts";

/** The ports of the two versions. */
export const OLD = 1;
export const NEW = 2;

const fetched = (site: string, destination: string) => [`Sec-Fetch-Site: ${site}`, `Sec-Fetch-Dest: ${destination}`];
/** The headers of a browser that opens an address, follows a link of the site, or lets a page call its program. */
export const ENTRY = fetched("none", "document");
export const LINK = fetched("same-origin", "document");
export const CALL = fetched("same-origin", "empty");

export const from = (host: number): string => `X-Forwarded-For: 127.1.${host >> 8}.${host & 255}`;

export function cookieOf(side: "new" | "old", { round = 0, key = JUDGING.id, visitor = 7 } = {}): string {
  return `Cookie: dister-app=${cookieText({ visitor, round }, side, key).split(";", 1)[0]}`;
}

/** At first, only the old version runs. Each draw chooses the new version, until a test changes `chance.value`. */
export function visitorStage(table?: SavedTable) {
  const clock = new ManualClock();
  const chance = { value: 0.1 };
  const router = new Router(clock, { holdMs: 1_000, atDrainLimit: "cut", rng: { next: () => chance.value }, table });
  const visits = new VisitReader("dister-app", (address) => address === "127.0.0.9", router.routeOf.bind(router));
  router.route({ kind: "forward", ports: [OLD] });

  /** Starts a trial, or changes it. With a share of 1, the instance has switched. */
  const judge = (change: Partial<Pair> = {}, routes?: readonly string[]): void => {
    const pair = { ...JUDGING, newPorts: [NEW], judgedPorts: [NEW], oldPorts: [OLD], share: 0.25, ...change };
    router.route({ kind: "forward", ports: pair.share === 1 ? [NEW] : [OLD], pair, routes });
  };
  const submit = (line: string, headers: readonly string[] = []) => {
    const host = headers.some((header) => header.startsWith("Host:")) ? [] : ["Host: shop.example"];
    const traits = traitsOf(parseRequest([`${line} HTTP/1.1`, ...host, ...headers]), undefined, visits);
    const ports: number[] = [];
    const start = (port: number): void => void ports.push(port);
    const request = { ...traits, ports, start, isReplyEmpty: false, isUploading: false, reject() {}, cut() {} };
    router.submit(request);
    return request;
  };
  /** Begins the reply to the present attempt. */
  const reply = (request: ReturnType<typeof submit>, status = 200, headers: readonly string[] = []) => {
    const answer = answerOf(parseReply([`HTTP/1.1 ${status} X`, ...headers], "GET"), request.visit, request.self);
    return router.answered(request, answer) ? router.cookieFor(request, answer) : undefined;
  };
  /** Answers each attempt of a request with the next status, and returns the ports of the attempts. */
  const send = (line: string, headers: readonly string[] = [], ...statuses: number[]): number[] => {
    const request = submit(line, headers);
    for (const status of statuses.length === 0 ? [200] : statuses) reply(request, status);
    router.finish(request);
    return request.ports;
  };
  /** Lets some visitors use a route with success, which gives it a row and a baseline. */
  const warm = (line: string, headers: readonly string[] = CALL): void => {
    for (let host = 1_000; host < 1_010; host++) send(line, [...headers, from(host)]);
  };
  const judged = () => router.report().judged!;
  const recent = (route = "*", unit = "visitors") =>
    judged().rows.find((row) => row.route === route && row.unit === unit)?.recent ?? { callers: 0 };
  return { clock, chance, router, judge, submit, reply, send, warm, judged, recent };
}
