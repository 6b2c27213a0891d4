import { execFile } from "node:child_process";
import { promisify } from "node:util";

/** Sends requests from 16 connections with wrk. @throws Error if any request has failed. */
export async function wrk(url: string, seconds: string, options: readonly string[]) {
  const args = ["--threads=1", "--connections=16", `--duration=${seconds}s`, ...options, url];
  const { stdout } = await promisify(execFile)("wrk", args);
  if (/Non-2xx|Socket errors/.test(stdout)) throw new Error(`Requests to ${url} have failed:\n${stdout}`);
  return {
    count: Number(/(\d+) requests in/.exec(stdout)![1]),
    perSecond: Number(/Requests\/sec: +([\d.]+)/.exec(stdout)![1]),
  };
}
