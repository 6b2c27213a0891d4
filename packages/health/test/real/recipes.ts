import { chmodSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { tcpProbe } from "../../src/index.ts";
import { CERTIFICATE, CERTIFICATE_KEY } from "../certificate.ts";
import type { Place, Recipe } from "./process.ts";

/** Login for all servers. */
export const LOGIN = { user: "probe", pass: "pr'obe \\ ü", database: "shop" } as const;

async function listening({ port }: Place): Promise<void> {
  const { ok, output } = await tcpProbe({ host: "127.0.0.1", port, timeoutMs: 1_000 });
  if (!ok) throw new Error(output);
}

const sqlText = (text: string): string => `'${text.replaceAll("\\", "\\\\").replaceAll("'", "''")}'`;

/** Writes certificate and key to files that only the account of the server can read: `cert.pem` and `key.pem`. */
async function certificateFiles({ directory, run }: Place): Promise<void> {
  for (const [name, pem] of Object.entries({ cert: CERTIFICATE, key: CERTIFICATE_KEY })) {
    writeFileSync(`${directory}/${name}`, pem, { mode: 0o644 });
    await run("install", "-m", "600", `${directory}/${name}`, `${directory}/${name}.pem`);
  }
}

export const mariadb: Recipe = {
  program: ["/usr/sbin/mariadbd", "/usr/local/sbin/mariadbd"],
  user: "mysql",
  prepare: async (place) => {
    const { directory, run } = place;
    await certificateFiles(place);
    await run(
      "mariadb-install-db",
      "--no-defaults",
      `--datadir=${directory}/data`,
      "--auth-root-authentication-method=normal",
      "--skip-test-db",
    );
  },
  args: ({ directory, port }) => [
    "--no-defaults",
    `--datadir=${directory}/data`,
    `--socket=${directory}/socket`,
    `--pid-file=${directory}/pid`,
    "--bind-address=127.0.0.1",
    `--port=${port}`,
    `--ssl-cert=${directory}/cert.pem`,
    `--ssl-key=${directory}/key.pem`,
    "--skip-log-bin",
    "--innodb-buffer-pool-size=16M",
    "--innodb-flush-log-at-trx-commit=0",
  ],
  ready: ({ directory, run }) =>
    run("mariadb-admin", "--no-defaults", `--socket=${directory}/socket`, "-uroot", "ping"),
  populate: ({ directory, run }) => {
    const { user, pass, database } = LOGIN;
    const sql = `create database ${database}; create user '${user}'@'%' identified by ${sqlText(pass)};
      grant select on ${database}.* to '${user}'@'%'`;
    return run(
      "mariadb",
      "--no-defaults",
      "--default-character-set=utf8mb4",
      `--socket=${directory}/socket`,
      "-uroot",
      "-e",
      sql,
    );
  },
};

export const postgres: Recipe = {
  program: ["/usr/lib/postgresql/*/bin/postgres", "/usr/local/pgsql/bin/postgres"],
  user: "postgres",
  prepare: async (place) => {
    const { directory, program, run } = place;
    await certificateFiles(place);
    const initdb = join(dirname(program), "initdb");
    await run(
      initdb,
      "-D",
      `${directory}/data`,
      "-A",
      "scram-sha-256",
      "-U",
      "owner",
      "-N",
      "--no-instructions",
      "-E",
      "UTF8",
      "--locale=C",
      `--pwfile=${ownerPassword(directory)}`,
    );
    writeFileSync(`${directory}/data/pg_hba.conf`, "local all owner trust\nhost all all 127.0.0.1/32 scram-sha-256\n");
  },
  args: ({ directory, port }) => [
    "-D",
    `${directory}/data`,
    "-h",
    "127.0.0.1",
    "-p",
    `${port}`,
    "-k",
    directory,
    "-F",
    ...[
      "shared_buffers=8MB",
      "ssl=on",
      `ssl_cert_file=${directory}/cert.pem`,
      `ssl_key_file=${directory}/key.pem`,
    ].flatMap((setting) => ["-c", setting]),
  ],
  ready: ({ directory, port, program, run }) =>
    run(join(dirname(program), "pg_isready"), "-q", "-h", directory, "-p", `${port}`),
  populate: async ({ directory, port, program, run }) => {
    const psql = (sql: string) =>
      run(join(dirname(program), "psql"), "-h", directory, "-p", `${port}`, "-U", "owner", "-d", "postgres", "-c", sql);
    await psql(`create role ${LOGIN.user} login password E${sqlText(LOGIN.pass)}`);
    await psql(`create database ${LOGIN.database}`);
  },
};

/** PgBouncer with default settings in front of PostgreSQL; it refuses unknown start-up settings. */
export function pgbouncer(behind: number): Recipe {
  return {
    program: ["/usr/sbin/pgbouncer", "/usr/local/bin/pgbouncer"],
    user: "postgres",
    prepare: ({ directory, port }) => {
      const { user, pass, database } = LOGIN;
      writeFileSync(join(directory, "users"), `"${user}" "${pass}"\n`);
      const lines = [
        "[databases]",
        `${database} = host=127.0.0.1 port=${behind}`,
        "[pgbouncer]",
        "listen_addr = 127.0.0.1",
        `listen_port = ${port}`,
        "unix_socket_dir =",
        "auth_type = scram-sha-256",
        `auth_file = ${directory}/users`,
        // Seconds; the default is 15.
        "server_login_retry = 0.1",
        "query_wait_timeout = 1",
      ];
      writeFileSync(join(directory, "pgbouncer.ini"), `${lines.join("\n")}\n`);
    },
    args: ({ directory }) => [join(directory, "pgbouncer.ini")],
    ready: listening,
  };
}

function ownerPassword(directory: string): string {
  const file = join(directory, "owner");
  writeFileSync(file, "owner\n");
  chmodSync(file, 0o644);
  return file;
}

export const redis: Recipe = {
  program: ["/usr/bin/redis-server", "/usr/local/bin/redis-server"],
  prepare: ({ directory }) => {
    const { user, pass } = LOGIN;
    const rules = [
      `user default on ${JSON.stringify(`>${pass}`)} ~* +@all`,
      `user ${user} on ${JSON.stringify(`>${pass}`)} +ping`,
    ];
    writeFileSync(join(directory, "redis.conf"), `save ""\nappendonly no\nbind 127.0.0.1\n${rules.join("\n")}\n`);
  },
  args: ({ directory, port }) => [join(directory, "redis.conf"), "--port", `${port}`, "--dir", directory],
  ready: listening,
};

export const nginx: Recipe = {
  program: ["/usr/sbin/nginx", "/usr/local/sbin/nginx"],
  prepare: ({ directory, port }) => {
    const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(
      (kind) => `${kind}_temp_path ${directory}/${kind};`,
    );
    writeFileSync(
      join(directory, "nginx.conf"),
      `daemon off; master_process off; pid ${directory}/pid; error_log ${directory}/error.log;
      events {}
      http { access_log off; ${temporary.join(" ")}
        server { listen 127.0.0.1:${port};
          location = /fine { return 200 "all is well\\n"; }
          location = /key { if ($http_x_key != "k3y") { return 403; } return 204; }
          location = /moved { return 302 http://127.0.0.1:${port}/fine; }
        } }`,
    );
  },
  args: ({ directory }) => ["-c", join(directory, "nginx.conf"), "-p", directory],
  ready: listening,
};

/** HAProxy in front of servers. It checks `/ready` of each server ten times a second and skips those that fail. */
export function haproxy(backends: readonly number[]): Recipe {
  return {
    program: ["/usr/sbin/haproxy", "/usr/local/sbin/haproxy"],
    prepare: ({ directory, port }) => {
      const lines = [
        "defaults",
        "  mode http",
        "  option redispatch 1",
        "  timeout connect 1s",
        // By default, a check has only its interval.
        "  timeout check 60s",
        "  timeout client 60s",
        "  timeout server 60s",
        "listen front",
        `  bind 127.0.0.1:${port}`,
        "  option httpchk GET /ready",
        "  default-server check inter 100ms fall 1 rise 1",
        ...backends.map((backend, i) => `  server s${i} 127.0.0.1:${backend}`),
      ];
      writeFileSync(join(directory, "haproxy.cfg"), `${lines.join("\n")}\n`);
    },
    args: ({ directory }) => ["-db", "-f", join(directory, "haproxy.cfg")],
    ready: listening,
  };
}
