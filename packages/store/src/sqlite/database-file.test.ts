import { constants } from "node:os";
import { getSystemErrorName } from "node:util";
import { describe, expect, it } from "vitest";
import { guarded } from "./database-file.ts";

function failedWrite(fields: { code: string; errno?: number }): Promise<never> {
  const cause = Object.assign(new Error(`${fields.code}: write`), fields);
  return guarded("write", "state.db", () => Promise.reject(cause));
}

describe("a failed file operation of the store", () => {
  it.each(["ENOSPC", "EDQUOT"])("is reported as a full disk if its code is %s", async (code) => {
    await expect(failedWrite({ code })).rejects.toMatchObject({ code: "DISTER_ERR_DISK_FULL" });
  });

  it("is reported as a full disk if the quota is exceeded, even if Node.js has no name for that error", async () => {
    const errno = -constants.errno.EDQUOT;
    const write = failedWrite({ code: getSystemErrorName(errno), errno });
    await expect(write).rejects.toMatchObject({ code: "DISTER_ERR_DISK_FULL" });
  });

  it("is reported with the message of the system for other errors", async () => {
    await expect(failedWrite({ code: "EIO", errno: -constants.errno.EIO })).rejects.toMatchObject({
      code: "DISTER_ERR_DISK",
      details: { operation: "write", path: "state.db", reason: "EIO: write" },
    });
  });
});
