import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { LIMITS } from "@dister/types";
import { expect, onTestFinished } from "vitest";
import { until } from "../daemons.ts";
import {
  type Attack,
  type AttacksByLimit,
  counted,
  expectRefusal,
  instances,
  KIB,
  keepUp,
  MIB,
  nameOf,
  register,
  sendAll,
  times,
} from "./attack.ts";
import { get, post, put } from "./attacker.ts";

/** Starts a server that accepts connections and never replies. @returns its port. */
async function silentServer(): Promise<number> {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket
      .resume()
      .on("error", () => undefined)
      .once("close", () => sockets.delete(socket));
  });
  await once(server.listen({ port: 0, host: "127.0.0.1", backlog: LIMITS.checksOpenMax }), "listening");
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return (server.address() as AddressInfo).port;
}

/** Registers checks that use the whole share of the writer, which is more than the node starts in time. */
function tooManyChecks(count: number, checkOf: (port: number) => object): Attack {
  return async (target) => {
    const port = await silentServer();
    const check = {
      ...checkOf(port),
      interval: Math.ceil(60_000 / Math.floor(LIMITS.ownerProbesMax / count)),
      timeout: 60_000,
    };
    const registration = register(instances(count, () => ({ port, checks: [check] })));
    await counted("dister_checks_late_total", ({ writer }) => writer.must(registration))(target);
  };
}

export const NODE_ATTACKS = {
  checksAtOnceMax: {
    "checks that wait for the greeting of a database": tooManyChecks(4 * LIMITS.checksAtOnceMax, () => ({
      type: "redis",
    })),
  },
  checksOpenMax: {
    "checks of a target that hangs": tooManyChecks(LIMITS.checksOpenMax, (port) => ({
      type: "web",
      url: `http://127.0.0.1:${port}/`,
    })),
  },
  metricInstancesMax: {
    "more instances than have metrics": async ({ writer, metric }) => {
      const port = await silentServer();
      await writer.must(
        register(instances(LIMITS.metricInstancesMax + 1, () => ({ port, checks: [{ type: "tcp" }] }))),
      );
      await until(async () => (await metric("dister_check_latency_left_out")) > 0);
    },
  },
  auditRefusalsMax: {
    "a flood of refusals": async (target) => {
      const refused = async (at: number) =>
        expectRefusal(await target.stranger.send(get(`/kv/${nameOf(KIB)}${at}`)), { code: "DISTER_ERR_DENIED" });
      await keepUp(target, refused, { count: 20 * LIMITS.auditRefusalsMax, atOnce: 16 });
      await until(async () => target.logOfLeader("refused").includes("suppressedForMs"));
    },
  },
  rulesMax: {
    "too many rules": async ({ stranger }) => {
      const rules = times(LIMITS.rulesMax + 1, () => "admin");
      expectRefusal(await stranger.send(post("/token", { name: "shop", rules })), { naming: LIMITS.rulesMax });
    },
  },
  // Only an administrator gets this far.
  backupsAtOnceMax: {
    "backups that are not read": async ({ writer, admin }) => {
      // More than the buffers of a connection hold.
      await sendAll((at) => writer.send(put(`/kv/shop/${at}`, "x".repeat(MIB))), { count: 24, atOnce: 1 });
      const backups = await Promise.all(
        times(LIMITS.backupsAtOnceMax, () => admin.connect("HTTP", admin.httpText(get("/cluster/snapshot")))),
      );
      await Promise.all(backups.map((backup) => once(backup, "readable")));
      const { status, code } = await admin.send(get("/cluster/snapshot"));
      for (const backup of backups) backup.destroy();
      expect({ status, code }).toEqual({ status: 503, code: "DISTER_ERR_BUSY" });
    },
  },
} satisfies Partial<AttacksByLimit>;
