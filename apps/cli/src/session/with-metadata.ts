import type { ReplyMetadata } from "@dister/client";

/** A value with the metadata of its reply. */
export interface WithMetadata<T> {
  readonly value: T;
  readonly metadata: ReplyMetadata;
}

/** Runs a read of the client, and returns its result together with the metadata of the reply, such as the age of the data. */
export async function withMetadata<T>(
  read: (onMetadata: (metadata: ReplyMetadata) => void) => Promise<T>,
): Promise<WithMetadata<T>> {
  let metadata: ReplyMetadata = {};
  const value = await read((received) => {
    metadata = received;
  });
  return { value, metadata };
}
