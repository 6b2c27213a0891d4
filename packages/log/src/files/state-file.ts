import { join } from "node:path";
import { DisterError, type FileHandle, type FilePart, type FileSystem, type NodeId } from "@dister/types";
import { invariant } from "@dister/types/internal";
import { STATE_DRAFT_NAME, STATE_NAME } from "../format/file-header.ts";
import {
  decodeStateSlot,
  encodeStateSlot,
  STATE_SLOT_BYTES,
  STATE_SLOT_OFFSETS,
  type StateValues,
} from "../format/state-slot.ts";
import type { LogContext } from "./log-context.ts";

/**
 * The file `state`: the second copy of the hard state, and other values that must survive the loss of log records. Writes
 * alternate between two slots, so a torn write leaves the previous one intact.
 */
export class StateFile {
  readonly path: string;
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  readonly #nodeId: NodeId;
  #handle: FileHandle | undefined;
  #values: StateValues | undefined;
  #sequence = 0;
  /** Which of the file's two copies of the values (slots) the next write overwrites: the older copy, or an unreadable one. */
  #nextSlot: 0 | 1 = 0;
  #isComplete = false;
  #pendingWrite: Promise<void> | undefined;

  /**
   * Reads the file of a directory without changing it.
   * @throws DisterError `DISTER_ERR_IDENTITY` for the file of another node, `DISTER_ERR_NEWER`.
   */
  constructor({ fileSystem, directory, identity }: LogContext) {
    this.path = join(directory, STATE_NAME);
    this.#fileSystem = fileSystem;
    this.#directory = directory;
    this.#nodeId = identity.nodeId;
    if (!fileSystem.exists(this.path)) return;
    this.#handle = fileSystem.open(this.path, "write");
    try {
      this.#read(this.#handle);
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /** The newest readable values in the state file, which keeps two copies; undefined if neither copy is readable. */
  get values(): StateValues | undefined {
    return this.#values;
  }

  /** True if both slots are intact and have consecutive sequence numbers, which proves that no newer write was lost. */
  get isComplete(): boolean {
    return this.#isComplete;
  }

  /** True if the file exists, readable or not. */
  get exists(): boolean {
    return this.#handle !== undefined;
  }

  /** The background write that is in progress; never rejects. No other write may start meanwhile. */
  get pendingWrite(): Promise<void> | undefined {
    return this.#pendingWrite;
  }

  /** Writes the values over the older of the file's two copies (slots). They are durable after the next sync. */
  write(values: StateValues): void {
    const [position, bytes] = this.#advance(values);
    this.#handle!.writeAt([bytes], position);
  }

  /**
   * Writes the values over the older of the file's two copies (slots), without blocking, and resolves when they are durable.
   * Calls must not overlap.
   */
  async store(values: StateValues): Promise<void> {
    const written = this.#fileSystem.background.write(this.#handle!, [this.#advance(values)]).finally(() => {
      this.#pendingWrite = undefined;
    });
    this.#pendingWrite = written.catch(() => undefined);
    await written;
    await this.#handle!.datasync();
  }

  /**
   * Encodes the values for one of the file's two copies (slots), alternating between them from call to call. Returns the offset
   * and the bytes, which the caller must write.
   */
  #advance(values: StateValues): FilePart {
    invariant(this.#handle !== undefined, "the state has been stored before");
    const position = STATE_SLOT_OFFSETS[this.#nextSlot];
    this.#nextSlot = this.#nextSlot === 0 ? 1 : 0;
    this.#values = values;
    return [position, encodeStateSlot({ ...values, sequence: ++this.#sequence, nodeId: this.#nodeId })];
  }

  datasyncNow(): void {
    this.#handle!.datasyncNow();
  }

  /** Writes both slots, durable on return: the values then survive the loss of either slot. */
  storeNow(values: StateValues): void {
    if (this.#values === undefined) {
      this.#create(values);
      return;
    }
    // Sync first: the newer slot must be durable before the older slot is overwritten.
    this.datasyncNow();
    for (const _ of STATE_SLOT_OFFSETS) {
      this.write(values);
      this.#handle!.datasyncNow();
    }
    this.#isComplete = true;
  }

  close(): void {
    this.#handle?.close();
    this.#handle = undefined;
  }

  #read(handle: FileHandle): void {
    const slots = STATE_SLOT_OFFSETS.map((offset) => {
      const bytes = new Uint8Array(STATE_SLOT_BYTES);
      handle.readAt(bytes, offset);
      const slot = decodeStateSlot(bytes);
      if (slot !== undefined && slot.nodeId !== this.#nodeId) {
        const reason = `its log's state belongs to node ${slot.nodeId}, not ${this.#nodeId}`;
        throw new DisterError("DISTER_ERR_IDENTITY", { reason });
      }
      return slot;
    });
    const [first, second] = slots;
    const newest = (first?.sequence ?? -1) > (second?.sequence ?? -1) ? first : second;
    if (newest === undefined) return;
    const { sequence, nodeId: _, ...values } = newest;
    this.#values = values;
    this.#sequence = sequence;
    this.#nextSlot = newest === first ? 1 : 0;
    this.#isComplete = first !== undefined && second !== undefined && Math.abs(first.sequence - second.sequence) === 1;
  }

  /**
   * Creates the state file, or replaces an unreadable one, by renaming a temporary file. If a crash leaves the temporary file
   * behind, the next start removes it.
   */
  #create(values: StateValues): void {
    this.close();
    const draft = join(this.#directory, STATE_DRAFT_NAME);
    const handle = this.#fileSystem.open(draft, "create");
    this.#handle = handle;
    try {
      for (const _ of STATE_SLOT_OFFSETS) this.write(values);
      handle.datasyncNow();
      this.#fileSystem.rename(draft, this.path);
      this.#fileSystem.syncDirectory(this.#directory);
      this.#isComplete = true;
    } catch (error) {
      this.close();
      throw error;
    }
  }
}
