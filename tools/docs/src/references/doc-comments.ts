// Reads the comments in a declaration such as `LIMITS`. Unlike descriptions, comments add nothing to the bundles.

import ts from "typescript";

export interface Property {
  readonly name: string;
  /** The name in the last comment `// Table: NAME` above the property. Before the first such comment, it is empty. */
  readonly group: string;
  /** The doc comment without its tags, in one line. */
  readonly summary: string;
  /** The text of the tag `@remarks`, in one line. */
  readonly remarks: string;
}

/** Lists the properties of the object literal that initializes a constant in a TypeScript source text. */
export function propertiesOf(source: string, constant: string): Property[] {
  const declaration = ts
    .createSourceFile("source.ts", source, ts.ScriptTarget.Latest, true)
    .statements.filter(ts.isVariableStatement)
    .flatMap(({ declarationList }) => declarationList.declarations)
    .find(({ name }) => name.getText() === constant);
  const object = declaration && firstObjectIn(declaration);
  if (object === undefined) throw new Error(`The source does not declare ${constant} with an object literal.`);
  let group = "";
  return object.properties.map((property) => {
    if (!ts.isPropertyAssignment(property)) throw new Error(`${constant} must have only plain properties.`);
    group = /^ *\/\/ Table: (.+)$/m.exec(source.slice(property.pos, property.getStart()))?.[1] ?? group;
    const comment = ts.getJSDocCommentsAndTags(property).find(ts.isJSDoc);
    const remarks = comment?.tags?.find(({ tagName }) => tagName.text === "remarks");
    return { name: property.name.getText(), group, summary: textOf(comment), remarks: textOf(remarks) };
  });
}

function firstObjectIn(node: ts.Node): ts.ObjectLiteralExpression | undefined {
  return ts.isObjectLiteralExpression(node) ? node : node.forEachChild(firstObjectIn);
}

function textOf(node: ts.JSDoc | ts.JSDocTag | undefined): string {
  return (ts.getTextOfJSDocComment(node?.comment) ?? "").replace(/\s+/g, " ");
}
