// A replica as a careless user writes it, from `raft`, `log`, and `wire` alone. Its state is the list of all commands.
import { diskStorage } from "@dister/log";
import { startReplica } from "@dister/raft";
import { NO_LOGGER } from "@dister/types";
import { tcpNetwork } from "@dister/wire";

export interface Start {
  readonly address: string;
  readonly directory: string;
  readonly bootstrap: readonly string[];
}

export type ListReplica = Awaited<ReturnType<typeof startList>>;

export async function startList({ address, directory, bootstrap }: Start) {
  let list: string[] = [];
  const replica = await startReplica({
    address,
    bootstrap,
    storage: diskStorage(directory, { entriesPerFile: 4, preallocateBytes: 0 }),
    network: tcpNetwork({ secret: "long and random" }),
    stateMachine: {
      appliedIndex: "in-memory",
      apply: (command) => {
        list.push(command.toString());
        command.fill(0);
      },
      snapshot: () => JSON.stringify(list),
      restore: (snapshot) => {
        list = JSON.parse(snapshot.toString());
      },
    },
    electionTimeoutMs: 200,
    compaction: { checkpointEntries: 6, keepEntries: 0 },
    logger: NO_LOGGER,
  });
  return {
    list: () => list,
    add: (other: string, timeoutMs: number) => replica.addMember(other, { timeoutMs }),
    close: () => replica.close(),
    async write(text: string, timeoutMs: number): Promise<void> {
      const bytes = Buffer.from(text);
      const proposed = replica.propose(bytes, { timeoutMs });
      bytes.fill(0);
      await proposed;
    },
  };
}
