import type { RaftNode } from "@dister/raft/internal";
import {
  Gateway,
  LeaseKeeper,
  LeaseRenewals,
  MemberAuthorizer,
  Peers,
  Presence,
  WhileLeader,
} from "@dister/server/internal";
import { type CommandOutcome, DisterError, isDisterError, NO_LOGGER } from "@dister/types";
import type { Member, MemberParts, Process } from "./process.ts";
import { type RpcRegistry, SimulatedRpc } from "./rpc.ts";

/** Composes the parts of a process as the server does. */
export function startMember(process: Process, { raft, transport, clock }: MemberParts, rpcs: RpcRegistry): Member {
  const { id, name, starts, simulation, settings } = process.machine;
  const state = process.state.inner;
  const rpc = new SimulatedRpc(process, clock, rpcs);
  const peers: Peers = new Peers({ rpc, self: id, member: () => ({ raft, gateway }) });
  const gateway = new Gateway(
    {
      raft: withCoverage(raft, process),
      state,
      peers,
      clock,
      isUp: (peer) => transport.isUp(peer),
      self: id,
      session: `${name}-${starts}`,
      defer: (run) => void simulation.after(0, `${name} gateway turn`, () => process.run(run)),
    },
    { holdMs: settings.holdMs },
  );
  const leading = new WhileLeader(raft, clock, (term) => {
    const presence = new Presence(term, { state, scheduler: { isBusy: false, next: async () => {} } });
    return new LeaseKeeper(term, { raft, state, gateway, presence, logger: NO_LOGGER });
  });
  const authorizer = new MemberAuthorizer({
    state,
    clock,
    readBarrier: () => gateway.readBarrier(),
    hasOldRules: () => false,
  });
  peers.serve<"propose" | "lease.renew">({
    propose: (batch) => {
      simulation.coverage.reached("write forwarded");
      return gateway.proposeForPeer(batch);
    },
    "lease.renew": (ids) => leading.current?.renew(ids) ?? Promise.reject(new DisterError("DISTER_ERR_NO_LEADER")),
  });
  leading.start();
  return { gateway, leases: new LeaseRenewals({ peers, clock }), leading, authorizer };
}

type GatewayRaft = ConstructorParameters<typeof Gateway>[0]["raft"];

/** Counts the results of proposals, most of which the gateway hides from clients. */
function withCoverage(raft: RaftNode<CommandOutcome>, { machine }: Process): GatewayRaft {
  const { coverage } = machine.simulation;
  return {
    get leader() {
      return raft.leader;
    },
    get membership() {
      return raft.membership;
    },
    status: () => raft.status(),
    whenApplied: (index) => raft.whenApplied(index),
    readBarrier: () => raft.readBarrier(),
    async proposeAll(payloads, prepare) {
      const results = await raft.proposeAll(payloads, prepare);
      const errors = results.filter((result) => isDisterError(result));
      if (errors.length > 0 && errors.length < results.length) coverage.reached("batch partly rejected");
      if (errors[0]?.code === "DISTER_ERR_TRANSFERRING")
        coverage.reached("write rejected during a leadership transfer");
      return results;
    },
  };
}
