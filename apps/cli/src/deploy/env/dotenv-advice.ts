// What `dister env import` tells a user about a file: how to get the values that the program had, and which ones to seal.

import type { Variables } from "@dister/model/environment";
import { commandLine, shownWord } from "@dister/model/text";

/** For each common loader, a command that prints as JSON what the loader reads from a file. */
export const LOADERS = {
  "Node.js": `node -p 'JSON.stringify(require("dotenv").parse(fs.readFileSync(process.argv[1])))'`,
  "node --env-file": `node -p 'JSON.stringify(util.parseEnv(fs.readFileSync(process.argv[1], "utf8")))'`,
  PHP: `php -r 'require "vendor/autoload.php"; echo json_encode(Dotenv\\Dotenv::parse(file_get_contents($argv[1])));'`,
  Ruby: "ruby -rdotenv -rjson -e 'puts Dotenv::Parser.call(File.read(ARGV[0])).to_json'",
  Python: "python3 -c 'import dotenv, json, sys; print(json.dumps(dotenv.dotenv_values(sys.argv[1])))'",
};

const SECRET_NAME = /PASS(?:WORD|WD|PHRASE)?(?:_|$)|PWD|SECRET|TOKEN|CREDENTIAL|(?:^|_|API)KEY(?:_BASE)?$/i;
/** A build puts such variables into the pages, and gets no sealed values. */
const PUBLIC_NAME = /PUBLIC|PUBLISHABLE|^(?:VITE|REACT_APP|MIX)_/i;
const URL_PASSWORD = /^\w[\w+.-]*:\/\/[^/@:]*:[^/@]+@/;
const NO_SECRET = /^(?:|null|true|false|\d{1,4})$/i;

/** Returns the lines that follow the refusal of a file which the loaders read in different ways. */
export function loaderAdvice(file: string, service: string): string[] {
  const path = shownWord(file === "-" ? ".env" : file);
  return [
    "Nothing was changed. Let the loader of your program read the file, with one of these commands:",
    ...Object.entries(LOADERS).flatMap(([name, command]) => [
      `  # ${name}`,
      `  ${command} ${path} | ${commandLine("env import", service, "-")}`,
    ]),
    "Or write the values that you mean as a JSON object.",
  ];
}

/** Returns the names of the variables that look like passwords. */
export function likelySecrets(variables: Variables): string[] {
  return Object.entries(variables)
    .filter(
      ([name, value]) =>
        URL_PASSWORD.test(value) || (SECRET_NAME.test(name) && !PUBLIC_NAME.test(name) && !NO_SECRET.test(value)),
    )
    .map(([name]) => name);
}
