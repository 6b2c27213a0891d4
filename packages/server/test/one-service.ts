import type { ChangeEvent, Service, StateReader } from "@dister/types";
import { changeOf } from "./service-of.ts";

/** A state with one service that notifies its listeners of changes. */
export class OneService {
  service: Service;
  readonly #listeners: ((event: ChangeEvent) => void)[] = [];
  readonly #resetListeners: ((logId: number) => void)[] = [];

  constructor(service: Service) {
    this.service = service;
  }

  put(service: Service): void {
    const change = changeOf(this.service, service);
    this.service = service;
    for (const listener of this.#listeners) listener(change);
  }

  /** Installs a snapshot. */
  reset(service: Service): void {
    this.service = service;
    for (const listener of this.#resetListeners) listener(1);
  }

  get reader(): Pick<
    StateReader,
    | "services"
    | "service"
    | "instance"
    | "lease"
    | "machines"
    | "machineOfAgent"
    | "instancesOfAgent"
    | "onChange"
    | "onReset"
  > {
    return {
      services: () => [this.service],
      service: (name) => (name === this.service.name ? this.service : undefined),
      instance: ({ id }) => this.service.instances.find((one) => one.id === id),
      lease: () => undefined,
      machines: () => [],
      machineOfAgent: () => undefined,
      instancesOfAgent: () => [],
      onChange: (listener) => {
        this.#listeners.push(listener);
        return () => undefined;
      },
      onReset: (listener) => {
        this.#resetListeners.push(listener);
        return () => undefined;
      },
    };
  }
}
