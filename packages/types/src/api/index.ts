/** The table of operations. Loads zod; `ROUTES` and the types are also in the main entry, which does not. */

export { type BodyLimits, KEYS_BODY, SMALL_BODY } from "../schema/operation.ts";
export { pollMs, type WaitingRead } from "../schema/query.ts";
export { compiled } from "./compiled.ts";
export { type AnyOperation, OPERATIONS, operationNamed } from "./operations.ts";
export { ProblemDetailsSchema } from "./problem-details.ts";
export { RequestIdSchema, type SocketMessage, SocketMessageSchema } from "./socket.ts";
