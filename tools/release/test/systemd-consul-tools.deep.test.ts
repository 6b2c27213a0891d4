// Types the sections on Vault, Nomad, templates, and Terraform of the guide for Consul's tools, with the real programs. The cluster
// has a server and a client node, and no role `anonymous`. The machines can reach only each other.

import { chmodSync, constants, cpSync, mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { blocksOf } from "./page-blocks.ts";
import { canBootMachines, installPackages, Network, type SystemdMachine } from "./systemd-machines.ts";

const GUIDE = "docs/guides/consul-tools.md";
const DIRECTORY = "/srv/try";
const { CONSUL_PROGRAM, VAULT_PROGRAM, NOMAD_PROGRAM, TERRAFORM_PROGRAM, TERRAFORM_PROVIDERS } = process.env;
const [TOKEN_FUNCTION, CREATE_DEFAULT, SET_DEFAULT] = scriptsOf("A cluster with tokens");
const QUIET_NOMAD = `disable_update_check = true
client {
  options = {
    "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean"
    "driver.allowlist"     = "raw_exec"
  }
}`;

function scriptsOf(heading: string): string[] {
  return blocksOf(GUIDE, heading).map((lines) => lines.join("\n"));
}

/** The shell of a reader of the guide on one machine. Each script starts with only what the guide's introduction has set. */
class Reader {
  readonly machine: SystemdMachine;

  constructor(machine: SystemdMachine) {
    this.machine = machine;
    machine.write("/etc/terraformrc", 'provider_installation {\n filesystem_mirror { path = "/opt/providers" }\n}');
  }

  script(...lines: (string | undefined)[]): string {
    const variables = `ADDRESS=${this.machine.address} CHECKPOINT_DISABLE=1 TF_CLI_CONFIG_FILE=/etc/terraformrc`;
    return [`set -o pipefail; cd ${DIRECTORY}; export ${variables}`, TOKEN_FUNCTION, ...lines].join("\n");
  }

  type(...lines: (string | undefined)[]): Promise<string> {
    return this.machine.sh(this.script(...lines));
  }

  install(source: string, path: string): void {
    cpSync(realpathSync(source), join(this.machine.root, path), { recursive: true, mode: constants.COPYFILE_FICLONE });
  }

  async copyFrom(other: Reader, file: string): Promise<void> {
    this.machine.write(join(DIRECTORY, file), await other.type(`cat ${file}`));
  }

  /** Returns the address that the node's DNS has for a service, or the code of the error. */
  lookUp(service: string): Promise<string> {
    const lookup = `dns.promises.resolve4("${service}.service.consul").then(String, (error) => error.code)`;
    return this.type(`node -e 'dns.setServers(["127.0.0.1:8600"]); ${lookup}.then(console.log)'`);
  }

  /** Returns the body of a reply of the Consul API, followed by its status. */
  get(path: string, tokenFile = "admin.token"): Promise<string> {
    const token = `-H "X-Consul-Token: $(cat ${tokenFile})"`;
    return this.type(`curl -s -w ' %{http_code}' ${token} 'http://127.0.0.1:8500/v1/${path}'`);
  }
}

describe.skipIf(!CONSUL_PROGRAM || !canBootMachines())("on a cluster from init and join", () => {
  let work: string;
  let network: Network;
  let server: Reader;
  let client: Reader;

  beforeAll(async () => {
    work = mkdtempSync(join(tmpdir(), "dister-consul-tools-"));
    network = new Network(work);
    const machines = await network.boot(["s1", "c1"], await installPackages(work));
    [server, client] = machines.map((machine) => new Reader(machine)) as [Reader, Reader];
    for (const reader of [server, client]) {
      reader.install(CONSUL_PROGRAM!, "/usr/local/bin/consul");
      // The directory belongs to the user who runs Nomad.
      await reader.machine.sh(`install -d -m 755 -o nobody ${DIRECTORY}`);
      expect(await reader.type("stat -c %a .")).toBe("700");
    }
    const invitations = (await server.type("dister init --consul")).match(/dister_join_\S+/g)!;
    await client.type(`dister join --consul <<< ${invitations.at(-1)}`);
    expect(await server.type("dister role ls")).not.toContain("anonymous");
    await server.type("cp /etc/dister/root.token admin.token", CREATE_DEFAULT, SET_DEFAULT);
    for (const file of ["admin.token", "default.token"]) await client.copyFrom(server, file);
    await client.type(SET_DEFAULT);
  });

  afterAll(async () => {
    await network.close();
    rmSync(work, { recursive: true });
  });

  test
    .skipIf(!VAULT_PROGRAM)
    .concurrent("two Vaults fail over, DNS follows, and a token is issued and revoked", async ({ expect }) => {
      const [createToken, start] = scriptsOf("Vault");
      const [address, initialize, unseal] = blocksOf(GUIDE, "Vault")[2]!;
      const [logIn, ...engine] = blocksOf(GUIDE, "Vault")[3]!;
      const revoke = engine.pop();
      await server.type(createToken);
      await client.copyFrom(server, "vault.token");
      for (const reader of [server, client]) {
        reader.install(VAULT_PROGRAM!, "/usr/local/bin/vault");
        await reader.type(start);
      }
      for (const reader of [server, client])
        await expect.poll(() => reader.type(address, "curl -s $VAULT_ADDR/v1/sys/health")).toContain("sealed");
      await server.type(address, initialize, unseal);
      await expect.poll(() => client.lookUp("active.vault")).toBe(server.machine.address);
      await client.copyFrom(server, "vault.keys");
      await client.type(address, unseal);
      await expect.poll(() => server.lookUp("standby.vault")).toBe(client.machine.address);

      await server.type(address, logIn, ...engine, "consul kv put -token-file admin.token app/issued yes");
      expect(await server.get("kv/app/issued?raw", "reader.token")).toBe("yes 200");
      expect(await server.get("kv/vault/core/keyring", "reader.token")).toMatch(/ 403$/);

      await server.type("kill -9 $(cat vault.pid)");
      for (const reader of [server, client])
        await expect.poll(() => reader.lookUp("active.vault")).toBe(client.machine.address);
      // The new active server has only the stored lease to know the token by.
      await client.type(address, logIn, revoke);
      expect(await server.get("kv/app/issued?raw", "reader.token")).toMatch(/ 403$/);
      await client.type("kill $(cat vault.pid)");
    });

  test
    .skipIf(!NOMAD_PROGRAM)
    .concurrent("a Nomad job registers with its check, and a template follows changes", async ({ expect }) => {
      const [start, runWeb] = scriptsOf("Nomad");
      const [runPage] = scriptsOf("Templates");
      const { machine } = client;
      client.install(NOMAD_PROGRAM!, "/opt/nomad");
      const asNobody = 'HOME=/tmp exec setpriv --reuid=nobody --regid=nogroup --clear-groups /opt/nomad "$@"';
      machine.write("/usr/local/bin/nomad", `#!/bin/sh\n${asNobody}`);
      chmodSync(join(machine.root, "usr/local/bin/nomad"), 0o755);
      machine.write(join(DIRECTORY, "nomad.d/quiet.hcl"), QUIET_NOMAD);
      // Nomad takes its address from the default route, which leads nowhere here.
      await client.type("ip route add default via 10.41.0.254", start);
      await expect.poll(() => client.type("nomad node status || tail nomad.log")).toMatch(/eligible +ready/);
      expect(await client.type("nomad node status -self -verbose")).toMatch(/consul\.dns\.port += 8600/);

      await client.type(runWeb, runPage);
      await expect.poll(() => server.lookUp("web")).toBe(machine.address);
      expect(await server.get("health/checks/web")).toMatch(/"Status":"passing".*"Type":"http"/);
      const port = /"ServicePort":(\d+)/.exec(await server.get("catalog/service/web"))![1];
      const page = () => server.type(`curl -s http://${machine.address}:8081/`);
      await expect.poll(page).toBe(`blue: ${machine.address}:${port}`);
      await server.type("dister kv put app/color green");
      await expect.poll(page).toBe(`green: ${machine.address}:${port}`);
      await client.type("nomad job stop -detach web");
      await expect.poll(page).toBe("green:");
      expect(await server.get("catalog/service/web")).toBe("[] 200");
      expect(await client.type("cat nomad.log")).not.toMatch(/\[(WARN|ERROR)\] +[\w.]*consul/);
      await client.type("kill $(cat nomad.pid)");
    });

  test
    .skipIf(!TERRAFORM_PROGRAM || !TERRAFORM_PROVIDERS)
    .concurrent(
      "Terraform creates, changes, and destroys under a lock, and its second plan is empty",
      async ({ expect }) => {
        const [variables, initialize, apply, output] = blocksOf(GUIDE, "Terraform")[1]!;
        const terraform = (...lines: (string | undefined)[]) => client.type(variables, ...lines);
        client.install(TERRAFORM_PROGRAM!, "/usr/local/bin/terraform");
        client.install(TERRAFORM_PROVIDERS!, "/opt/providers");
        await terraform(scriptsOf("Terraform")[0], initialize, `${apply} -auto-approve`, output);
        expect(await server.get("health/checks/cache")).toContain('"Status":"critical"');
        await client.type("systemd-run --unit cache python3 -m http.server -d /mnt 6379");
        await expect.poll(() => server.lookUp("blue.cache")).toBe(client.machine.address);
        expect(await terraform("terraform plan -detailed-exitcode")).toContain("No changes");
        expect(await client.get("kv/shop/blue?raw", "shop.token")).toBe("blue 200");
        expect(await client.get("kv/shop/green?raw", "shop.token")).toMatch(/ 403$/);

        // Terraform holds the lock while it waits for its approval.
        const approval = "mkfifo approval; exec 3<> approval";
        const change = client.machine.start(client.script(variables, approval, `${apply} -var color=green <&3`));
        await change.prints(/Enter a value/);
        await expect(terraform("terraform plan")).rejects.toThrow("Error acquiring the state lock");
        await client.type("echo yes > approval");
        expect(await change.ended).toMatchObject({ code: 0 });
        expect(await terraform("terraform plan -detailed-exitcode -var color=green")).toContain("No changes");
        expect(await client.get("kv/shop/green?raw", "shop.token")).toBe("green 200");
        expect(await client.get("kv/shop/blue?raw", "shop.token")).toMatch(/ 403$/);
        expect(await client.get("kv/limits/color?raw")).toBe("green 200");
        await expect.poll(() => server.lookUp("green.cache")).toBe(client.machine.address);

        await terraform("terraform destroy -auto-approve -var color=green");
        expect(await client.get("kv/shop/green?raw", "shop.token")).toMatch(/ 403$/);
        for (const path of ["kv/shop/?keys", "kv/limits/?keys"]) expect(await client.get(path)).toMatch(/404$/);
        for (const path of ["catalog/nodes", "catalog/services", "acl/policies"])
          expect(await client.get(path)).toMatch(/^(?!.*"(cache1?|shop)").* 200$/s);
      },
    );
});
