import { peerRpcConformance, transportConformance } from "@dister/testing/conformance";
import { describe, test } from "vitest";
import { authority, nodePem } from "./certificates.ts";
import { tcpLab, tlsOf } from "./lab.ts";

describe("TcpPeers without a secret", { tags: "slow" }, () => {
  const create = () => Promise.resolve(tcpLab());
  transportConformance({ test, create });
  peerRpcConformance({ test, create });
});

describe("TcpPeers with a secret", () => {
  const create = () => Promise.resolve(tcpLab({ secret: "a long and random secret" }));
  transportConformance({ test, create });
  peerRpcConformance({ test, create });
});

describe("TcpPeers with TLS and a secret", { tags: "slow" }, () => {
  const ca = authority();
  const tlsFor = (group: string) => tlsOf(nodePem(ca, { group }), { group });
  const create = () => Promise.resolve(tcpLab({ secret: "a long and random secret", tlsFor }));
  transportConformance({ test, create });
  peerRpcConformance({ test, create });
});
