import { parseJsonFile } from "@dister/model/json";
import { isDisterError, LIMITS } from "@dister/types";
import type { OperationBody } from "@dister/types/internal";
import { parseOrThrow, TxnSchema } from "@dister/types/internal/schemas";
import type { Connection } from "../session/connection.ts";
import type { Session } from "../session/session.ts";
import { EXIT } from "../terminal/exit-code.ts";
import { CommandError, describeError, hintText } from "../terminal/failure.ts";
import { indented, type Reply } from "../terminal/output.ts";
import { type ShowFlag, shownRecord } from "./hidden.ts";
import { decodedValue } from "./key-lines.ts";
import { fileName, readInputText } from "./value.ts";

/**
 * Sends a transaction. The exit code is `EXIT.conflict` if a comparison is false.
 * `path` is a JSON file, or `-` for standard input.
 */
export async function runTransaction(
  { client, write }: Connection,
  { path, ...flag }: ShowFlag & { readonly path: string },
  session: Session,
): Promise<Reply> {
  const limits = { stdin: session.io.stdin, field: "transaction", bytesMax: LIMITS.httpBodyBytesMax };
  const content = parseJsonFile(await readInputText(path, limits), fileName(path));
  parseOrThrow(TxnSchema, content, "transaction");
  const { ttlMs, ...lists } = content as OperationBody<"txn.run">;
  const decoded = Object.entries(lists).map(([name, steps]) => [name, steps?.map(decodedStep)]);
  const writes = [...(lists.then ?? []), ...(lists.else ?? [])].filter(({ op }) => !op.startsWith("get"));
  const result = await client
    .txn({ ...Object.fromEntries(decoded), ...(ttlMs !== undefined && { ttlMs }) }, write)
    .catch((error: unknown) => {
      // A transaction that only reads has changed nothing, so it must not end with the exit code of an unknown outcome.
      if (writes.length > 0 || ttlMs !== undefined || !isDisterError(error, "DISTER_ERR_TIMEOUT")) throw error;
      const request = { urls: [], change: false };
      throw new CommandError(
        error.code,
        error.message + hintText(error, request),
        describeError(error, request).exitCode,
      );
    });
  const results = result.results.map((record) => record && shownRecord(record, flag));
  return { ...indented({ ...result, results }), exitCode: result.succeeded ? EXIT.done : EXIT.conflict };
}

/** Decodes a base64 value in one comparison or operation of a transaction file, which has the format of `POST /api/v1/transactions`. */
function decodedStep(step: Readonly<Record<string, unknown>>): object {
  const { encoding, ...fields } = step;
  return encoding === undefined ? step : { ...fields, value: decodedValue(step, "transaction") };
}
