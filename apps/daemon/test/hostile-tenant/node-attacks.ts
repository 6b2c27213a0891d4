import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { until } from "@dister/testing/internal";
import { LIMITS } from "@dister/types";
import { CONFIG_DEFAULTS } from "@dister/types/internal/schemas";
import { expect, onTestFinished } from "vitest";
import { checkOptions } from "../../src/config/check-options.ts";
import { openFilesMax } from "../../src/machine/host-stats.ts";
import {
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
  type Target,
  times,
} from "./attack.ts";
import { get, post, put } from "./attacker.ts";

/** Starts a server that accepts connections and never replies. */
async function silentServer(): Promise<{ port: number; sockets: ReadonlySet<Socket> }> {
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
  return { port: (server.address() as AddressInfo).port, sockets };
}

/** Registers checks that hang, as often as the quota of the writer allows. @returns their connections. */
async function hangingChecks({ writer }: Target, count: number): Promise<ReadonlySet<Socket>> {
  const { port, sockets } = await silentServer();
  const intervalMs = Math.ceil(60_000 / Math.floor(LIMITS.ownerProbesMax / count));
  const check = { type: "http", url: `http://127.0.0.1:${port}/`, intervalMs, timeoutMs: 60_000 };
  await writer.must(register(instances(count, () => ({ port, checks: [check] }))));
  return sockets;
}

export const NODE_ATTACKS = {
  checksAtOnceMax: {
    "more checks than can start in time": counted("dister_checks_late_total", async (target) => {
      await hangingChecks(target, 4 * LIMITS.checksAtOnceMax);
    }),
  },
  checksOpenMax: {
    "more checks that hang than can run": async (target) => {
      // Targets that have never answered get half.
      const allowed = Math.ceil(checkOptions(CONFIG_DEFAULTS, openFilesMax()).openMax! / 2);
      const sockets = await hangingChecks(target, LIMITS.checksOpenMax);
      await until(async () => sockets.size >= allowed);
      await target.teamRound();
      expect(sockets.size).toBeLessThanOrEqual(allowed);
    },
  },
  metricInstancesMax: {
    "more instances than have metrics": async ({ writer, metric }) => {
      const { port } = await silentServer();
      await writer.must(
        register(instances(LIMITS.metricInstancesMax + 1, () => ({ port, checks: [{ type: "tcp" }] }))),
      );
      await until(async () => (await metric("dister_check_latency_left_out")) > 0);
    },
  },
  auditRefusalsMax: {
    "a flood of refusals": async (target) => {
      const refused = async (at: number) =>
        expectRefusal(await target.stranger.send(get(`/api/v1/values/${nameOf(KIB)}${at}`)), {
          code: "DISTER_ERR_DENIED",
        });
      await keepUp(target, refused, { count: 20 * LIMITS.auditRefusalsMax, atOnce: 16 });
      await until(async () => target.logOfLeader("refused").includes("suppressedForMs"));
    },
  },
  rulesMax: {
    "too many rules": async ({ stranger }) => {
      const rules = times(LIMITS.rulesMax + 1, () => "admin");
      expectRefusal(await stranger.send(post("/api/v1/tokens", { name: "shop", rules })), { naming: LIMITS.rulesMax });
    },
  },
  // Only an administrator gets this far.
  backupsAtOnceMax: {
    "backups that are not read": async ({ writer, admin }) => {
      // More than the buffers of a connection hold.
      await sendAll((at) => writer.send(put(`/api/v1/keys/shop/${at}`, "x".repeat(MIB))), { count: 24, atOnce: 1 });
      const backups = await Promise.all(
        times(LIMITS.backupsAtOnceMax, () => admin.connect("HTTP", admin.httpText(get("/api/v1/cluster/snapshot")))),
      );
      await Promise.all(backups.map((backup) => once(backup, "readable")));
      const { status, code } = await admin.send(get("/api/v1/cluster/snapshot"));
      for (const backup of backups) backup.destroy();
      expect({ status, code }).toEqual({ status: 503, code: "DISTER_ERR_BUSY" });
    },
  },
} satisfies Partial<AttacksByLimit>;
