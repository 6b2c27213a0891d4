/** The table of operations, and the schemas of a request. Loads zod, unlike `ROUTES` of `@dister/types/internal`. */

export { type BodyLimits, KEYS_BODY, SMALL_BODY } from "../schema/operation.ts";
export { pollMs, type WaitingRead } from "../schema/query.ts";
export { type AnyOperation, OPERATIONS, operationNamed } from "./operations.ts";
export { ProblemDetailsSchema } from "./problem-details.ts";
export { RequestIdSchema, type SocketMessage, SocketMessageSchema } from "./socket.ts";
