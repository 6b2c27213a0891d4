import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MemoryFileSystem, MemoryLogStore } from "@dister/testing";
import { fileSystemConformance, logStoreConformance } from "@dister/testing/conformance";
import { type FileSystem, NO_LOGGER } from "@dister/types";
import { describe, test } from "vitest";
import { type DiskLog, NodeFileSystem, openLog } from "../src/index.ts";

const IDENTITY = { group: "test", nodeId: "00000000000000AB", clusterId: "" };

function openIn(fileSystem: FileSystem, directory: string): Promise<DiskLog> {
  return openLog({
    directory,
    identity: IDENTITY,
    entriesPerFile: 10,
    preallocateBytes: 4096,
    cacheBytes: 0,
    fileSystem,
    logger: NO_LOGGER,
  });
}

function temporaryDirectory(): string {
  return mkdtempSync(join(tmpdir(), "dister-log-"));
}

describe("MemoryLogStore", () => {
  logStoreConformance({
    test,
    create: async () => {
      const subject = new MemoryLogStore();
      return { subject, cleanup: () => subject.close() };
    },
    restart: async (closed) => {
      (closed as MemoryLogStore).crash();
      return closed;
    },
  });
});

describe("DiskLog in memory", () => {
  let fileSystem = new MemoryFileSystem();
  logStoreConformance({
    test,
    create: async () => {
      fileSystem = new MemoryFileSystem();
      const subject = await openIn(fileSystem, "/log");
      return { subject, cleanup: () => subject.close() };
    },
    restart: () => openIn(fileSystem, "/log"),
  });
});

describe("DiskLog on disk", () => {
  let directory = "";
  logStoreConformance({
    test,
    create: async () => {
      directory = temporaryDirectory();
      const created = directory;
      const subject = await openIn(new NodeFileSystem(), join(directory, "log"));
      return {
        subject,
        cleanup: async () => {
          await subject.close();
          rmSync(created, { recursive: true });
        },
      };
    },
    restart: () => openIn(new NodeFileSystem(), join(directory, "log")),
  });
});

describe("MemoryFileSystem", () => {
  fileSystemConformance({
    test,
    create: async () => {
      const fileSystem = new MemoryFileSystem();
      fileSystem.makeDirectory("/directory");
      return { subject: { fileSystem, directory: "/directory" }, cleanup: async () => {} };
    },
  });
});

describe("NodeFileSystem", () => {
  fileSystemConformance({
    test,
    create: async () => {
      const directory = temporaryDirectory();
      return {
        subject: { fileSystem: new NodeFileSystem(), directory },
        cleanup: async () => rmSync(directory, { recursive: true }),
      };
    },
  });
});
