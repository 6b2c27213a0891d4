import { viewInstance, viewService } from "@dister/model";
import {
  DisterError,
  type InstanceView,
  type KvRecord,
  type ReplyMetadata,
  type Service,
  type ServiceInstance,
  type ServiceView,
} from "@dister/types";
import type { ApiReply } from "@dister/types/schemas";
import type { FastifyReply } from "fastify";
import type { Answer } from "./api-node.ts";

/** Services with up to this many instances are converted at once, in less than 0.1 ms. */
const FEW_INSTANCES = 50;

/** Reply body of a successful request. */
export function ok<T>(data: T, metadata: ReplyMetadata = {}): ApiReply<T> {
  return { result: 1, message: "ok", data, ...metadata };
}

/** Reply with the value of a key. @throws DisterError `DISTER_ERR_KEY_NOT_FOUND`. */
export function valueReply({ value: record, metadata }: Answer<KvRecord | undefined>): ApiReply<string> {
  if (record === undefined) throw new DisterError("DISTER_ERR_KEY_NOT_FOUND");
  return ok(record.value, record.encoding === undefined ? metadata : { ...metadata, encoding: record.encoding });
}

/** Sets the header `x-dister-logid` to the log id of a read. */
export function withLogId<T>(reply: FastifyReply, answer: Answer<T>): Answer<T> {
  reply.header("x-dister-logid", answer.logId);
  return answer;
}

/**
 * Returns the service of an answer.
 * @throws DisterError `DISTER_ERR_SERVICE_NOT_FOUND`; `DISTER_ERR_NO_SERVER` if the answer is stale, because the service
 *   can exist by now.
 */
export function foundService(name: string, { value, metadata }: Answer<Service | undefined>): Service {
  if (value !== undefined) return value;
  if (metadata?.stale !== true) throw new DisterError("DISTER_ERR_SERVICE_NOT_FOUND", { name });
  const reason = `${metadata.ageMs ?? 0} ms ago there was no service named '${name}'`;
  throw new DisterError("DISTER_ERR_NO_SERVER", { reason });
}

/** Service in replies. Long instance lists are converted during encoding. */
export function shownService(service: Service): Omit<ServiceView, "node"> & { node: Iterable<InstanceView> } {
  if (service.node.length <= FEW_INSTANCES) return viewService(service);
  const retained = service.node.filter((instance) => instance.retained);
  return { ...viewService({ ...service, node: retained }), node: shownInstances(service.node) };
}

function* shownInstances(instances: readonly ServiceInstance[]): Generator<InstanceView> {
  for (const instance of instances) yield viewInstance(instance);
}

/** Marks replies about services that keep critical instances in use. */
export function protectionMetadata(services: readonly Service[]): ReplyMetadata {
  return services.some(({ protectedMs }) => protectedMs > 0) ? { protected: true } : {};
}
