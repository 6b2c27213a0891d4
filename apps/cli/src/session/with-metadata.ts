import type { ReplyMetadata } from "@dister/client";

/** A value with the metadata of its reply. */
export interface WithMetadata<T> {
  readonly value: T;
  readonly metadata: ReplyMetadata;
}

/** Runs a read and collects its metadata. */
export async function withMetadata<T>(
  read: (onMetadata: (metadata: ReplyMetadata) => void) => Promise<T>,
): Promise<WithMetadata<T>> {
  let metadata: ReplyMetadata = {};
  const value = await read((received) => {
    metadata = received;
  });
  return { value, metadata };
}
