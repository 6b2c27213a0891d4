import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Site, type TestMachine } from "./machines.ts";

test("a cluster that is restored with a FormerSecretFile issues certificates, and rotates its CA", async () => {
  const site = new Site();
  onTestFinished(() => site.close());
  const done = async (command: ReturnType<Site["dister"]>) => expect(await command).toMatchObject({ code: 0 });
  const offline = ({ dir }: TestMachine, ...argv: string[]) =>
    site.dister([...argv, "--cfg", join(dir, "dister.json")]);
  const [lost, restored, joining] = [site.add("lost"), site.add("restored"), site.add("joining")];
  const backup = join(site.directory, "last.backup");
  await done(lost.setUp("init"));
  await done(site.admin(lost, "snapshot", "save", backup));
  await lost.stop();

  await done(restored.setUp("init"));
  await restored.stop();
  restored.configure({ FormerSecretFile: join(lost.dir, "secret") });
  await done(offline(restored, "node", "reset", "--yes"));
  await done(offline(restored, "snapshot", "restore", backup));
  writeFileSync(join(restored.dir, "root.token"), lost.read("root.token"));
  await done(restored.setUp("init"));

  await done(joining.setUp("join", await site.invite(restored, "--role", "monitor")));
  expect(joining.read("secret")).not.toContain(lost.read("secret").trim());
  await done(site.admin(restored, "cert", "rotate"));
});
