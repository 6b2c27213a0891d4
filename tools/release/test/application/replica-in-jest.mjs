import { diskStorage } from "@dister/log";
import { startReplica } from "@dister/raft";
import { tcpNetwork } from "@dister/wire";

const { test, expect } = globalThis;

test("a replica locks its directory, and restores its state after a restart", async () => {
  const address = process.env.ADDRESS;
  const restored = [];
  const stateMachine = {
    appliedIndex: "in-memory",
    apply: String,
    snapshot: () => "state",
    restore: (bytes) => restored.push(String(bytes)),
  };
  const options = {
    address,
    bootstrap: [address],
    storage: diskStorage("replica"),
    network: tcpNetwork(),
    stateMachine,
  };
  const replica = await startReplica(options);
  try {
    expect(await replica.propose(Buffer.from("hi"))).toMatchObject({ result: "hi" });
    await expect(startReplica(options)).rejects.toMatchObject({ code: "DISTER_ERR_LOCKED" });
  } finally {
    await replica.close();
  }
  await (await startReplica(options)).close();
  expect(restored).toEqual(["state"]);
});
