// Copies of Debian's Redmine, and the data that the releases of one site share.

import { execFile } from "node:child_process";
import { copyFile, mkdir, readdir, readFile, rename, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Edit } from "./releases.ts";

const REDMINE = "/usr/share/redmine";
/** The package `redmine-sqlite` creates this database, with the default roles and trackers. */
const EMPTY_DATABASE = "/var/lib/dbconfig-common/sqlite3/redmine/instances/default/redmine_default";
const DATABASE = "redmine.sqlite3";

/** The header tells the score which release has harmed a visitor. */
const RACKUP = `require File.expand_path('config/environment', __dir__)
run(->(env) { Rails.application.call(env).tap { |reply| reply[1]['X-Release'] = Rails.root.basename.to_s } })\n`;

const run = promisify(execFile);

/** Returns the path of a database with users, projects, issues, and wiki pages. */
export async function seedDatabase(site: string): Promise<string> {
  await createInstance(site, EMPTY_DATABASE);
  await copyRedmine(site, "seed", []);
  const seed = join(import.meta.dirname, "seed.rb");
  const script = `load ARGV[0]; ActiveRecord::Base.connection.execute('PRAGMA wal_checkpoint(TRUNCATE)')`;
  await run("ruby", ["-r./config/environment", "-e", script, seed], { cwd: join(site, "seed") });
  return join(site, DATABASE);
}

export async function createInstance(site: string, database: string): Promise<void> {
  const instance = join(site, "instances/default");
  for (const name of ["config", "log", "tmp", "files", "public/plugin_assets"])
    await mkdir(join(instance, name), { recursive: true });
  await copyFile(database, join(site, DATABASE));
  const production = { adapter: "sqlite3", database: join(site, DATABASE), timeout: 5_000 };
  await writeFile(join(instance, "config/database.yml"), JSON.stringify({ production }));
  await writeFile(join(instance, "config/secret_key.txt"), crypto.randomUUID());
}

/** As after a `git clone`, all files get a new time, which Redmine appends to the addresses of its assets. */
export async function copyRedmine(site: string, release: string, edits: readonly Edit[]): Promise<void> {
  const directory = join(site, release);
  await mkdir(directory);
  const names = (await readdir(REDMINE)).filter((name) => name !== "instances");
  await run("cp", ["-rL", ...names, directory], { cwd: REDMINE });
  await symlink(join(site, "instances"), join(directory, "instances"));
  await writeFile(join(directory, "Gemfile.local"), "gem 'puma'\n");
  await writeFile(join(directory, "config.ru"), RACKUP);
  for (const edit of edits) await apply(directory, edit);
}

async function apply(directory: string, edit: Edit): Promise<void> {
  const path = join(directory, edit.file);
  if ("create" in edit) return writeFile(path, edit.create);
  if ("moveTo" in edit) return rename(path, join(directory, edit.moveTo));
  const text = await readFile(path, "utf8");
  if (!text.includes(edit.find)) throw new Error(`${edit.file} lacks "${edit.find}". Install Redmine 5.0.`);
  const edited = text.replace(edit.find, () => edit.put);
  return writeFile(path, edited);
}
