import { inject } from "vitest";

const INTERNAL = ["model", "consul", "dns", "certificates", "deploy", "supervisor", "secrets", "console"];

/** The packed packages that are meant for users. */
const publicPackages = inject("released").packages.filter(
  ({ name }) => !INTERNAL.includes(name.replace("@dister/", "")),
);

/** The public libraries whose main entry cannot be loaded as CommonJS. */
export const esModules = publicPackages.filter(
  ({ name, entries }) => entries.includes(name) && name !== "@dister/client",
);
