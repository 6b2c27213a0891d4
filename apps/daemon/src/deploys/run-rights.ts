// The writes that the rule `run APP` allows: a machine's own instances, their reports, their turns, the judging of a bake,
// and the progress of a release command.

import { deployKeys, instanceReportKey, processOfService } from "@dister/model/deploys";
import { isAbsent } from "@dister/model/services";
import { commandLine } from "@dister/model/text";
import type { ConfinedRights, RuleHolder } from "@dister/server/internal";
import {
  type Command,
  DisterError,
  type LeaseId,
  logIdIndex,
  type ServiceInstance,
  type StateReader,
} from "@dister/types";
import {
  ANONYMOUS,
  hasSettings,
  type InstanceName,
  type InstanceSetCommand,
  type ModeChange,
  NEW_LEASE,
  type Right,
  type RulePermission,
  type TxnCommand,
  type TxnOperation,
} from "@dister/types/internal";
import { isAllowedJobStep } from "./job-steps.ts";

type State = Pick<StateReader, "lease" | "appliedLogId" | "instance">;
type StateWithKeys = State & Pick<StateReader, "kv" | "kvPage">;

interface Runner extends RuleHolder {
  /** The applications that the caller's rules name with `run`. */
  readonly applications: readonly string[];
}

/** The commands that `run` never allows. A caller can write one only if it also has one of the listed rights. */
const OF_OTHER_RIGHTS: Partial<Record<Command["type"], readonly Right[]>> = {
  tokenAdd: ["admin"],
  tokenDelete: ["admin"],
  tokenUpdate: ["admin"],
  policySet: ["admin"],
  policyDelete: ["admin"],
  roleSet: ["admin"],
  roleDelete: ["admin"],
  authoritySet: ["admin"],
  stateLimitSet: ["admin"],
  ownerRemove: ["admin"],
  machineJoin: ["agent"],
  machineStop: ["agent"],
  machineRename: ["agent"],
  machineMeta: ["agent"],
  zoneMode: ["operate"],
  machineMode: ["agent", "operate"],
  machineSet: ["agent", "operate", "service:write"],
  machineDelete: ["agent", "operate", "service:write"],
};

/** The rights of one caller with at least one rule `run`. A write that another rule of the caller allows is not confined. */
export class RunRights implements ConfinedRights {
  readonly #runner: Runner;

  constructor(runner: Runner) {
    this.#runner = runner;
  }

  allows(need: RulePermission, state: State): boolean {
    const { right, name, isPrefix, instance: id } = need;
    if (name === undefined || isPrefix || id === null) return false;
    if (right === "kv:write") return this.#isTurn(name) || this.#isProgressKey(name) || this.#isOwnReport(name, state);
    if (right !== "service:write" || !this.#runner.applications.includes(processOfService(name).application))
      return false;
    const instance = id === undefined ? undefined : state.instance({ service: name, id });
    return instance === undefined || holderOf(instance, state) === this.#runner.owner;
  }

  /**
   * Returns the command to write for a request that {@link allows} has accepted. The state must be current if
   * {@link dependsOnState} says so. The result cannot change an instance that another caller registers before the command is applied.
   * @throws DisterError `DISTER_ERR_DENIED`; `DISTER_ERR_INSTANCE_NOT_FOUND` for a change of the mode of a missing instance.
   */
  confine(command: Command, state: StateWithKeys): Command {
    switch (command.type) {
      case "instanceSet":
        return this.#confineRegistration(command, state);
      case "instanceDelete":
        return { ...command, instances: command.instances.filter((name) => this.#mayChange(name, state)) };
      case "instanceMode":
        return { ...command, changes: command.changes.filter((change) => this.#maySetMode(change, state)) };
      case "txn":
        return this.#confineTransaction(command, state);
      default:
        this.#assertOther(command);
        return command;
    }
  }

  /** A command that is not listed is refused, so that a new command cannot widen the rule by accident. */
  #assertOther(command: Command): void {
    const { has } = this.#runner;
    switch (command.type) {
      case "serviceSet":
        for (const { name } of command.services) this.#assertWholeService(name);
        return;
      case "serviceDelete":
        for (const name of command.names) this.#assertWholeService(name);
        return;
      case "kvSet":
        for (const [key] of command.pairs) this.#assertPut(key, undefined);
        return;
      case "kvAdd":
        this.#assertPut(command.key, undefined);
        return;
      case "kvDelete":
      case "kvPurge":
        for (const key of command.keys) this.#assertNoProgressKey(key);
        return;
      case "leaseEnd":
        // The permissions of the request have already required the ownership of each lease.
        return;
      case "leaseAdd":
        if (has("kv:write") || has("service:write")) return;
        // A session can last forever, and can leave its keys behind when it ends.
        throw this.#denial("kv:write or service:write. The rule run allows leases, but no sessions of Consul");
      default:
        if (OF_OTHER_RIGHTS[command.type]?.some((right) => has(right))) return;
        throw this.#denial(`a right for the command ${command.type}, which the rule run does not allow`);
    }
  }

  /** Whether the result of {@link confine} depends on who has registered an instance, or on a job. */
  dependsOnState(command: Command): boolean {
    const { type } = command;
    if (type !== "txn") return type === "instanceSet" || type === "instanceDelete" || type === "instanceMode";
    const [first] = command.then;
    return first?.type === "put" && this.#applicationOfJob(first.key) !== undefined;
  }

  #confineTransaction(txn: TxnCommand, state: StateWithKeys): TxnCommand {
    const hasForm = this.#runner.applications.some((application) => isProgress(txn, application));
    if (hasForm && !this.#isWrongJobStep(txn, state)) return txn;
    for (const one of [...txn.then, ...txn.else]) this.#assertOperation(one);
    return txn;
  }

  /** @param txn - a transaction that {@link isProgress} has accepted. */
  #isWrongJobStep(txn: TxnCommand, state: StateWithKeys): boolean {
    const [put, ...others] = txn.then;
    if (put?.type !== "put") return false;
    const application = this.#applicationOfJob(put.key);
    if (application === undefined) return false;
    const version = requiredVersion(txn, put.key, state);
    // Such a write changes nothing. Its caller must learn that it has lost a race, or get the reply to a repeated request.
    if (version === "earlier") return false;
    const step = { application, caller: this.#runner.owner, value: put.value, endsHold: others.length > 0 };
    return version === undefined || !isAllowedJobStep(step, state);
  }

  #applicationOfJob(key: string): string | undefined {
    return this.#runner.applications.find((application) => key === deployKeys(application).job);
  }

  #assertNoProgressKey(key: string): void {
    if (!this.#isProgressKey(key) || this.#runner.has("kv:write", key)) return;
    throw this.#denial(
      `kv:write for '${key}'. The rule run allows only the judging of a bake that is running, the claim of a release command, and the report of its own release command`,
    );
  }

  /** Whether a key can be written only by the transactions that `#confineTransaction` knows. */
  #isProgressKey(key: string): boolean {
    return this.#runner.applications.some((application) => {
      const { bake, verdict, job, hold } = deployKeys(application);
      return [bake, verdict, job, hold].some((one) => one === key);
    });
  }

  #assertOperation(operation: TxnOperation): void {
    if (operation.type === "put" || operation.type === "delete") this.#assertNoProgressKey(operation.key);
    if (operation.type === "put") this.#assertPut(operation.key, operation.lease);
    if (operation.type !== "lock" || this.#runner.has("kv:write", operation.name) || this.#isTurn(operation.name))
      return;
    throw this.#denial(`kv:write for the lock '${operation.name}'`);
  }

  /** A report must be attached to the lease after which it is named, so that it cannot outlast its instance. */
  #assertPut(key: string, lease: LeaseId | undefined): void {
    const { applications, has } = this.#runner;
    if (has("kv:write", key)) return;
    if (lease !== undefined && applications.some((application) => key === instanceReportKey(application, lease)))
      return;
    throw this.#denial(
      `kv:write for '${key}'. The rule run allows only a report that is attached to the lease in its name`,
    );
  }

  #assertWholeService(name: string): void {
    if (this.#runner.has("service:write", name)) return;
    throw this.#denial(`service:write for '${name}'. The rule run allows no change of a whole service or its settings`);
  }

  #confineRegistration(command: InstanceSetCommand, state: State): InstanceSetCommand {
    let { ifLease } = command;
    for (const given of command.services) {
      const { name: service } = given;
      if (this.#runner.has("service:write", service)) continue;
      if (hasSettings(given)) this.#assertWholeService(service);
      for (const { id, lease } of given.instances) {
        const stored = state.instance({ service, id });
        const isFree = stored === undefined || isAbandoned(stored);
        if (!isFree) this.#assertOwn({ service, id }, stored, state);
        if (lease === undefined || !this.#ownsLease(lease, state)) {
          throw this.#denial(
            `service:write for '${service}'. The rule run allows only instances with a lease of the token`,
          );
        }
        // With this condition, the state machine refuses to replace an instance that another caller has registered meanwhile.
        if (isFree) ifLease = lease;
      }
    }
    return ifLease === undefined ? command : { ...command, ifLease };
  }

  #maySetMode(change: ModeChange, state: State): boolean {
    if (this.#mayChange(change, state)) return true;
    if (change.lease !== undefined) return false;
    throw new DisterError("DISTER_ERR_INSTANCE_NOT_FOUND", { name: change.service, id: change.id });
  }

  /** Returns false for a missing instance, whose id another caller may take at any moment. Throws for an instance of another owner. */
  #mayChange(name: InstanceName, state: State): boolean {
    if (this.#runner.has("service:write", name.service)) return true;
    const stored = state.instance(name);
    if (stored !== undefined) this.#assertOwn(name, stored, state);
    return stored !== undefined;
  }

  #assertOwn({ service, id }: InstanceName, stored: ServiceInstance, state: State): void {
    const holder = holderOf(stored, state);
    if (holder === this.#runner.owner) return;
    const origin = holder === ANONYMOUS ? "without a token" : `with a token named '${holder}'`;
    const removal = commandLine("service rm", service, { instance: id });
    throw this.#denial(
      `the ownership of the instance ${id} of ${service}, which was registered ${origin}. ` +
        `If this machine replaces that instance, first run \`${removal}\` with an administrator's token`,
    );
  }

  #isTurn(name: string): boolean {
    return this.#runner.applications.some((application) => name.startsWith(deployKeys(application).turns));
  }

  #isOwnReport(key: string, state: State): boolean {
    const lease = Number(key.slice(key.lastIndexOf("/") + 1));
    if (!Number.isSafeInteger(lease) || lease <= NEW_LEASE) return false;
    const isReport = this.#runner.applications.some((application) => key === instanceReportKey(application, lease));
    return isReport && this.#ownsLease(lease, state);
  }

  /** A lease that has ended counts as owned. Nothing can be attached to it, and its former owner must learn that it has ended. */
  #ownsLease(id: LeaseId, state: State): boolean {
    const lease = state.lease(id);
    return lease === undefined
      ? logIdIndex(id) <= logIdIndex(state.appliedLogId())
      : lease.owner === this.#runner.owner;
  }

  #denial(need: string): DisterError {
    return new DisterError("DISTER_ERR_DENIED", { caller: this.#runner.description, need });
  }
}

/**
 * Whether a transaction only moves on a bake or a release job that exists. So a machine can neither begin a bake, nor
 * write a verdict after its end, nor change a verdict, nor hold a version back.
 */
function isProgress({ compare, then, else: otherwise }: TxnCommand, application: string): boolean {
  const { bake, verdict, job, hold } = deployKeys(application);
  const allowed = [
    { existing: bake, steps: [`put ${bake}`] },
    { existing: bake, steps: [`delete ${bake}`, `put ${verdict}`] },
    { existing: job, steps: [`put ${job}`] },
    { existing: job, steps: [`put ${job}`, `delete ${hold}`] },
  ];
  const requires = (key: string): boolean =>
    compare.some(({ field, name, is, to }) => field === "modifyIndex" && name === key && is === "=" && Number(to) > 0);
  const given = then.map((one) =>
    one.type === "delete" || (one.type === "put" && one.lease === undefined) ? `${one.type} ${one.key}` : undefined,
  );
  const isGiven = (steps: readonly string[]): boolean =>
    steps.length === given.length && steps.every((one, at) => one === given[at]);
  return otherwise.length === 0 && allowed.some(({ existing, steps }) => requires(existing) && isGiven(steps));
}

/** Says which version of a key a transaction requires. Undefined if it could succeed at a version that is not written yet. */
function requiredVersion(
  { compare }: TxnCommand,
  key: string,
  state: StateWithKeys,
): "present" | "earlier" | undefined {
  const condition = compare.find(({ field, name, is }) => field === "modifyIndex" && name === key && is === "=");
  if (condition === undefined) return undefined;
  const index = Number(condition.to);
  if (index === (state.kv(key)?.modifyIndex ?? 0)) return "present";
  return index <= logIdIndex(state.appliedLogId()) ? "earlier" : undefined;
}

/** Returns the token name to which an instance belongs: the owner of its lease or, without a lease, the name that first wrote it. */
function holderOf({ lease, owner }: ServiceInstance, state: State): string {
  return (lease === undefined ? owner : state.lease(lease)?.owner) ?? ANONYMOUS;
}

/** Whether any machine can take the id of an instance. It does not run, and is either no longer listed or has no owner. */
function isAbandoned(instance: ServiceInstance): boolean {
  return isAbsent(instance) && (instance.expired !== undefined || (instance.owner ?? ANONYMOUS) === ANONYMOUS);
}
