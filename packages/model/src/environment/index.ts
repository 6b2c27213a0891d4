/** Environment variables as the value of a key: parsing, sealed values, and hiding them. */

export {
  disputedLines,
  type Environment,
  type EnvironmentChanges,
  environmentChanges,
  parseEnvironment,
  RELEASE_VARIABLE,
  sortedVariables,
  type Variables,
  variableProblem,
} from "./environment.ts";
export { changedNameLines, hiddenLines, isEnvironment } from "./hidden-values.ts";
export {
  isPublicKeyKey,
  isSealed,
  parseSealed,
  publicKeyKey,
  type SealedValue,
  sealedText,
  unsealedNames,
} from "./sealed-value.ts";
