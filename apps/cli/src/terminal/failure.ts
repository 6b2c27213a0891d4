import { existsSync } from "node:fs";
import { ReplyError } from "@dister/client";
import { localNodeKeyPath } from "@dister/model/access";
import { isEnvironment } from "@dister/model/environment";
import { StartError } from "@dister/supervisor/internal/processes";
import { DisterError, type ErrorCode, isDisterError } from "@dister/types";
import { type ConflictCondition, DEFAULT_PORTS } from "@dister/types/internal";
import { isLoopback } from "@dister/types/internal/addresses";
import { CommanderError } from "commander";
import { EXIT, type ExitCode } from "./exit-code.ts";
import { printable } from "./table.ts";

/** The error of a command, for people and for programs. */
export interface Failure {
  /** The error message, usually a single line. */
  readonly message: string;
  readonly code: ErrorCode;
  /** Only for a conflict, and only its condition, because other details can contain values. */
  readonly details?: { readonly condition: unknown };
  readonly exitCode: number;
  /** Lines for standard error, without the newline at the end. */
  readonly text: string;
}

/** An error found by the command itself; its message is shown without the prefix `ERROR:`. */
export class CommandError extends DisterError {
  readonly exitCode: number;

  constructor(code: ErrorCode, message: string, exitCode: number, details = {}) {
    super(code, details, { message });
    this.exitCode = exitCode;
  }
}

/** Returns the error for a command that refuses to act, and has changed nothing. */
export function refused(message: string, code: ErrorCode = "DISTER_ERR_INVALID"): CommandError {
  return new CommandError(code, printable(message), EXIT.failed);
}

/** Returns the error for a command whose condition is false, and that has changed nothing. */
export function conflictError(condition: ConflictCondition, message: string): CommandError {
  return new CommandError("DISTER_ERR_CONFLICT", printable(message), EXIT.conflict, { condition });
}

/** Returns the error for a wrong argument or wrong input. */
export function usageError(message: string): CommandError {
  return new CommandError("DISTER_ERR_INVALID", message, EXIT.usage);
}

/** The request that failed. */
export interface RequestContext {
  readonly urls: readonly string[];
  /** True for a write. */
  readonly change: boolean;
  /** The names of the command and its subcommands, as far as they were recognized, such as `["kv", "put"]`. */
  readonly command?: readonly string[];
}

/** Maps an error to its message and exit code. */
export function describeError(error: unknown, request: RequestContext): Failure {
  const failure = failureOf(error, request);
  if (!isDisterError(error, "DISTER_ERR_CONFLICT")) return failure;
  return { ...failure, details: { condition: error.details["condition"] } };
}

function failureOf(error: unknown, request: RequestContext): Failure {
  if (error instanceof CommanderError)
    return usageFailure(error.message.replace(/^error: /, "").replaceAll("\n", " "), request);
  if (error instanceof CommandError || error instanceof StartError) {
    return { message: error.message, code: error.code, exitCode: error.exitCode, text: error.message };
  }
  if (!isDisterError(error)) {
    const message = `internal error: ${error instanceof Error ? error.message : String(error)}`;
    return { message, code: "DISTER_ERR_INTERNAL", exitCode: EXIT.failed, text: `ERROR: ${message}` };
  }
  if (error.code === "DISTER_ERR_PEER_UNREACHABLE" && isLocal(error) && request.urls.length > 0) {
    const failure = unreachableFailure(error, request.urls);
    return { ...failure, text: failure.text + hintText(error, request) };
  }
  // An unreachable node is not reported as an unknown outcome, because the write was either not sent or is safe to repeat.
  const isUnknown = error.effect === "unknown" && error.code !== "DISTER_ERR_PEER_UNREACHABLE";
  const exitCode = request.change && isUnknown ? EXIT.unknown : exitCodeFor(error);
  const hint = hintText(error, request);
  // The server's own text is for callers of the API, and speaks of a header.
  const message =
    hint === NO_TOKEN_HINT && error.code === "DISTER_ERR_TOKEN" ? "this cluster needs a token" : error.message;
  return { message, code: error.code, exitCode, text: `ERROR: ${message}${hint}` };
}

/**
 * Hides arguments such as `NAME=value` in an error, because they can contain passwords. An error quotes them if the user has put
 * them in the place of a file or a name.
 */
export function withoutValues(failure: Failure, argv: readonly string[]): Failure {
  const spellings = hiddenArguments(argv).flatMap((word) => [word, printable(word), word.replaceAll("\n", " ")]);
  const hide = (text: string): string => spellings.reduce((rest, word) => rest.replaceAll(word, "(hidden)"), text);
  return { ...failure, message: hide(failure.message), text: hide(failure.text) };
}

/** Returns the arguments that {@link withoutValues} hides. */
export function hiddenArguments(argv: readonly string[]): string[] {
  return argv.map((word) => word.replace(/^--[a-z-]+=/, "")).filter((word) => isEnvironment("", word));
}

const CA_HINT =
  "\nSet DISTER_CA_FILE to a copy of the cluster's CA file. Every node has it in /var/lib/dister/certificates/ca.pem.";
const NO_TOKEN_HINT =
  "\nOn a server, repeat the command with sudo. Elsewhere, set DISTER_TOKEN_FILE or DISTER_TOKEN." +
  '\n"sudo dister token create" on a server makes a token.';
const NO_NODE_ADVICE =
  'No node is installed on this machine. On a server, run "sudo dister init" for a new cluster, or "sudo dister join" for an existing cluster.' +
  '\nFor development, run "dister up". To use another machine, add --ssh or --api.';
/** The errors that a command gets from a cluster without a majority. */
const NO_MAJORITY: readonly ErrorCode[] = [
  "DISTER_ERR_NO_LEADER",
  "DISTER_ERR_TIMEOUT",
  "DISTER_ERR_BEHIND",
  "DISTER_ERR_PEER_UNREACHABLE",
];
const OF_APPLICATIONS = ["deploy", "env", "rollback", "history", "scale", "restart", "ps", "rollout", "reconcile"];
const NO_LEADER_HINT = '\nThe cluster has no leader; "dister status" says which servers are missing.';
const LOCAL_HINT =
  '\nThe cluster may have no majority; check with "dister status". To roll back without it, run "dister rollback SERVICE --local" on each machine, or once through SSH.';
/** The codes with which Node.js rejects a certificate whose CA it does not know. */
const UNKNOWN_CA = /^(?:UNABLE_TO_VERIFY_LEAF_SIGNATURE|UNABLE_TO_GET_ISSUER_CERT|SELF_SIGNED_CERT_IN_CHAIN)/;

/** Returns advice for an error, as further lines of its message; empty if there is none. */
export function hintText(error: DisterError, { change, command = [] }: RequestContext): string {
  const { code, details } = error;
  if (NO_MAJORITY.includes(code) && OF_APPLICATIONS.includes(command[0]!)) return LOCAL_HINT;
  if (code === "DISTER_ERR_TOKEN") {
    return details["isAnonymous"] === true
      ? NO_TOKEN_HINT
      : "\nThe token comes from DISTER_TOKEN_FILE or DISTER_TOKEN. Without them, it is the default token of the node.";
  }
  if (code === "DISTER_ERR_DENIED" && details["isAnonymous"] === true) return NO_TOKEN_HINT;
  if (code === "DISTER_ERR_FORBIDDEN" && details["needsTls"] === true) return CA_HINT;
  if (code === "DISTER_ERR_TIMEOUT" && isLocal(error) && !change) {
    return '\nThe node may be overloaded, or the cluster may have no leader. Check with "dister status".';
  }
  const isRepeatable = code === "DISTER_ERR_UNKNOWN_OUTCOME" && "requestId" in details;
  if (!isRepeatable) return "";
  const reason = isDisterError(error.cause, "DISTER_ERR_NO_LEADER") ? NO_LEADER_HINT : "";
  return `${reason}\nTo find out, repeat the command with this id as --request-id.`;
}

function usageFailure(message: string, { command = [] }: RequestContext): Failure {
  const content = command.length === 0 ? "the commands and their arguments" : "its usage and examples";
  const text = `ERROR: ${message}\nRun "${["dister help", ...command].join(" ")}" for ${content}.`;
  return { message, code: "DISTER_ERR_INVALID", exitCode: EXIT.usage, text };
}

function unreachableFailure(error: DisterError, urls: readonly string[]): Failure {
  const local = urls.every((url) => isLoopback(URL.parse(url)?.hostname ?? ""));
  if (error.details["sent"] === true) {
    // A node accepted the request, but the connection broke before the reply was complete, for example during a backup.
    const message = `the connection to ${String(error.details["peer"])} ended before the reply was complete`;
    const text = `ERROR: ${message}: ${String(error.details["reason"])}\nThe log of that node may show the cause.`;
    return { message, code: error.code, exitCode: EXIT.unreachable, text };
  }
  if ("trustFile" in error.details) {
    const message = `${String(error.details["peer"])}: ${String(error.details["reason"])}`;
    return { message, code: error.code, exitCode: EXIT.unreachable, text: `ERROR: ${message}` };
  }
  if (UNKNOWN_CA.test(String(error.details["reason"]))) {
    const message = `cannot verify the certificate of ${String(error.details["peer"])} (${String(error.details["reason"])})`;
    return { message, code: error.code, exitCode: EXIT.unreachable, text: `ERROR: ${message}${CA_HINT}` };
  }
  const message = `connect to ${local ? "local " : ""}dister api failed`;
  const cause = `no answer from ${urls.join(", ")}: ${String(error.details["reason"])}`;
  const isInstalled = existsSync(localNodeKeyPath(DEFAULT_PORTS.api));
  const advice = isInstalled
    ? 'Look at the node with "systemctl status disterd", or use --api for another node.'
    : NO_NODE_ADVICE;
  const hint = local ? `\n${advice}` : "";
  return { message, code: error.code, exitCode: EXIT.unreachable, text: `ERROR: ${message}\n${cause}${hint}` };
}

function exitCodeFor(error: DisterError): ExitCode {
  switch (error.code) {
    case "DISTER_ERR_KEY_NOT_FOUND":
    case "DISTER_ERR_SERVICE_NOT_FOUND":
    case "DISTER_ERR_INSTANCE_NOT_FOUND":
    case "DISTER_ERR_MACHINE_NOT_FOUND":
      return EXIT.notFound;
    case "DISTER_ERR_CONFLICT":
    case "DISTER_ERR_LOCK_HELD":
    case "DISTER_ERR_DRIFTED":
    case "DISTER_ERR_RELEASE_COMMAND_UNKNOWN":
    case "DISTER_ERR_NOTHING_TO_DO":
      return EXIT.conflict;
    case "DISTER_ERR_TOKEN":
    case "DISTER_ERR_DENIED":
      return EXIT.denied;
    case "DISTER_ERR_UNKNOWN_OUTCOME":
      return EXIT.unknown;
    case "DISTER_ERR_ROLLOUT":
      // This error comes from before the first stage. A rollout that has begun reports its own outcome and exit code.
      return EXIT.rolloutAborted;
    case "DISTER_ERR_INVALID":
      // Without a field, the error is in a file and not in an argument.
      return isLocal(error) && "field" in error.details ? EXIT.usage : EXIT.failed;
    case "DISTER_ERR_TIMEOUT":
      return isLocal(error) ? EXIT.unreachable : EXIT.failed;
    default:
      return EXIT.failed;
  }
}

/** True for an error of this process. */
function isLocal(error: DisterError): boolean {
  return !(error instanceof ReplyError);
}
