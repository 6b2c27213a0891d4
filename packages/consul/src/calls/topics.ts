import type { ChangeEvent } from "@dister/types";

/** The blocking routes, apart from those of keys, by what the name after the route stands for. */
export const TOPIC_ROUTES = Object.freeze({
  "catalog/service": "service",
  "health/service": "service",
  "health/checks": "service",
  /** Also stands for `catalog/node-services`. */
  "catalog/node": "node",
  "health/node": "node",
  "session/node": "node",
  "session/info": "session",
  "health/state": "list",
  "catalog/services": "list",
  "catalog/nodes": "list",
  "session/list": "list",
  /**
   * Nothing waits for these two. They change with `CreateIndex` and `ModifyIndex`, which cached replies contain: those of the nodes of
   * one service, and those in the list that has this route.
   */
  "numbers/service": "service",
  "numbers/list": "list",
} as const);

export type TopicRoute = keyof typeof TOPIC_ROUTES;

/**
 * An answer for which queries can wait, before their filters and the rights of their callers. The name is the `foldedName` of a
 * service, the name of a node in lower case, the id of a lease, a status, or empty.
 */
export interface Topic {
  readonly route: TopicRoute;
  readonly name: string;
}

/** Tells which answers an event changes. It gets all events other than those of keys and locks, in order. */
export interface TopicSource {
  changed(event: ChangeEvent, topics: Topics): void;
  /** Reads the state again, because it was replaced as a whole. */
  reset(): void;
}

/** A set of topics. */
export class Topics {
  readonly #names = new Map<TopicRoute, Set<string>>();

  add(route: TopicRoute, name = ""): void {
    this.#names.getOrInsertComputed(route, () => new Set()).add(name);
  }

  *[Symbol.iterator](): Generator<Topic> {
    for (const [route, names] of this.#names) for (const name of names) yield { route, name };
  }
}

export function topicKey({ route, name }: Topic): string {
  return `${route}/${name}`;
}
