import { parseRequestId, storedRequestId } from "@dister/model/access";
import {
  type ChangeEvent,
  type CommandOutcome,
  ENTRY_KIND,
  entryLogId,
  type LogEntry,
  type Membership,
  type StampedCommand,
} from "@dister/types";
import { decodeMembership, readEntry } from "@dister/types/internal";
import { checkBytes, checkInteger, checkObject, checkOneOf } from "@dister/types/internal/arguments";
import { authorizedCaller } from "./access/commands.ts";
import { commandGrowth, decodeCommand, definitionOf } from "./commands.ts";
import { Rejection } from "./core/command.ts";
import type { StateDigests } from "./digest.ts";
import { endUnusedLeases } from "./leases/lease-changes.ts";
import { assertConfined } from "./machines/confinement.ts";
import { outcomeError } from "./requests/table.ts";
import { updateMachineChecks, updateZones } from "./services/machine-changes.ts";
import { endReplacedLastResorts } from "./services/replaced-instances.ts";
import type { State } from "./state.ts";
import { assertStateVersion } from "./state-version.ts";

export interface Applied {
  /** The outcome of each entry, in order; undefined for an entry that is not a command. */
  readonly outcomes: (CommandOutcome | undefined)[];
  readonly events: ChangeEvent[];
}

interface DecodedEntry {
  readonly entry: LogEntry;
  readonly command?: StampedCommand;
  readonly membership?: Membership;
}

/**
 * Applies entries to the state. Throws before any change if an entry cannot be decoded.
 * Deterministic: depends only on state and entries, not on clocks, random numbers, the node, or the division into
 * batches.
 */
export function applyEntries(state: State, entries: readonly LogEntry[], digests?: StateDigests): Applied {
  const events: ChangeEvent[] = [];
  const outcomes = entries.map(decodeChecked).map(({ entry, command, membership }) => {
    state.applied = { index: entry.index, term: entry.term };
    state.appliedLogId = entryLogId(entry);
    if (membership !== undefined) {
      state.membership = membership;
      events.push({ type: "members", logId: state.appliedLogId, membership });
    }
    const outcome = command && applyCommand(state, command, events);
    digests?.applied(state, command?.command.type === "digest");
    return outcome;
  });
  state.history.add(events, state.appliedLogId);
  return { outcomes, events };
}

/**
 * Decodes the command or the membership in a log entry.
 * @throws DisterError `DISTER_ERR_ENTRY` for an invalid payload, `DISTER_ERR_NEWER` if the entry needs a newer release.
 */
export function decodeEntry(entry: LogEntry): DecodedEntry {
  checkObject("entry", entry);
  checkInteger("entry.index", entry.index);
  checkOneOf("entry.kind", entry.kind, Object.values(ENTRY_KIND));
  checkBytes("entry.payload", entry.payload);
  return decodeChecked(entry);
}

function decodeChecked(entry: LogEntry): DecodedEntry {
  if (entry.kind === ENTRY_KIND.command) return { entry, command: readEntry(entry, decodeCommand) };
  if (entry.kind !== ENTRY_KIND.membership) return { entry };
  const membership = readEntry(entry, decodeMembership);
  assertStateVersion("the log", membership);
  return { entry, membership };
}

/** Applies a command. If its request id was seen before, returns the stored outcome instead. */
function applyCommand(state: State, stamped: StampedCommand, events: ChangeEvent[]): CommandOutcome {
  const { command, wallMs, authorization, fingerprint } = stamped;
  const { requests, appliedLogId: logId } = state;
  const requestId = storedRequestId(stamped.requestId, authorization);
  const request = parseRequestId(requestId);
  // Log time never decreases, so that a new leader cannot make old request ids valid again.
  state.logTimeMs = Math.max(state.logTimeMs, stamped.timeMs);
  requests.expire(state.logTimeMs);
  const known = requests.outcome(request);
  if (known !== undefined) return known;

  const definition = definitionOf(command);
  let isAccepted = false;
  let caller: string | undefined;
  let outcome: CommandOutcome;
  try {
    caller = authorization && authorizedCaller(state, authorization, wallMs);
    requests.assertAcceptable(request);
    const returnsRecords = definition.returnsRecords?.(command) ?? false;
    // Commands that only delete or release skip the check for room, so that an owner whose quota is full can still free space.
    const needsRoom = returnsRecords || commandGrowth(command) !== "nothing";
    requests.makeRoom(request, caller, !needsRoom);
    if (needsRoom) requests.assertRoom(request, caller, returnsRecords);
    isAccepted = true;
    assertConfined(state, stamped);
    const context = { state, events, wallMs, caller };
    const eventCount = events.length;
    const result = definition.apply(command, context);
    endUnusedLeases(context);
    updateZones(context);
    if (state.serviceLogId === logId) {
      updateMachineChecks(context, events.slice(eventCount));
      endReplacedLastResorts(context, events.slice(eventCount));
    }
    outcome = typeof result === "number" ? { logId, changed: result } : { logId, ...result };
  } catch (error) {
    if (!(error instanceof Rejection)) throw error;
    outcome = { logId, changed: 0, error: outcomeError(error) };
  }
  // A copy with a further field is far slower, and every write of the library has a fingerprint.
  if (fingerprint !== undefined) Object.assign(outcome, { fingerprint });
  if (isAccepted) requests.add(request, outcome, { timeMs: state.logTimeMs, owner: caller });
  else requests.refuse(requestId, outcome);
  return outcome;
}
