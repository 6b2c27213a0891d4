import type { ApiError } from "@dister/types/internal";
import { expect } from "vitest";
import { isOriginalUrl } from "../src/transport/original/exchange.ts";
import type { RawReply } from "./raw-http.ts";

/**
 * Checks that an error has the form of the API that was called, and returns the fields that vary. A request that the HTTP
 * parser refuses has no route, and always gets problem details.
 */
export function errorOf(reply: RawReply): ApiError {
  const type = reply.headers["content-type"];
  if (isOriginalUrl(reply.target) && reply.status !== 431) {
    const { result, data, message, ...error } = JSON.parse(reply.body);
    expect([type, result, data], reply.body).toEqual(["application/json; charset=utf-8", 0, null]);
    return { ...error, detail: message };
  }
  const { title, status, ...error } = JSON.parse(reply.body);
  expect([type, title, status], reply.body).toEqual(["application/problem+json", expect.any(String), reply.status]);
  return error;
}
