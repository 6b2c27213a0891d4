// Gives each class of the API reference a page of its own. Functions and plain types stay on the page of their entry.

import {
  type Application,
  Comment,
  CommentTag,
  Converter,
  type DeclarationReflection,
  type PageDefinition,
  PageKind,
  Reflection,
  ReflectionKind,
  Renderer,
  Slugger,
} from "typedoc";
import { ModuleRouter } from "typedoc-plugin-markdown";

export const CLASS_ROUTER = "class";
export const CLASS_GROUP = "Classes, and interfaces with methods";

/** Defines the router `CLASS_ROUTER`, and lists the pages of each entry under the heading `CLASS_GROUP`. */
export function installClassPages({ converter, renderer }: Application): void {
  renderer.defineRouter(CLASS_ROUTER, ClassRouter);
  converter.on(Converter.EVENT_RESOLVE, (_context, reflection) => {
    if (!actsAsClass(reflection)) return;
    reflection.comment ??= new Comment();
    reflection.comment.blockTags.push(new CommentTag("@group", [{ kind: "text", text: CLASS_GROUP }]));
  });
  renderer.on(Renderer.EVENT_END_PAGE, (page) => {
    if (actsAsClass(page.model)) page.contents = withReceivers(page.contents ?? "", page.model);
  });
}

function actsAsClass(model: unknown): model is DeclarationReflection {
  if (!(model instanceof Reflection && model.isDeclaration())) return false;
  const hasMethods = model.getChildrenByKind(ReflectionKind.Method).length > 0;
  return model.kindOf(ReflectionKind.Class) || (model.kindOf(ReflectionKind.Interface) && hasMethods);
}

class ClassRouter extends ModuleRouter {
  override buildChildPages(reflection: Reflection, pages: PageDefinition[]): void {
    if (!actsAsClass(reflection)) {
      super.buildChildPages(reflection, pages);
      return;
    }
    const url = this.getFileName(`${reflection.parent!.name}/${reflection.name}`);
    this.fullUrls.set(reflection, url);
    this.sluggers.set(reflection, new Slugger(this.sluggerConfiguration));
    pages.push({ kind: PageKind.Reflection, model: reflection, url });
    reflection.traverse((member) => this.buildAnchors(member, reflection));
  }
}

/** Writes the heading of each method as a program calls it: `kv.set()` for `KvClient`, and `lock.release()` for `Lock`. */
function withReceivers(text: string, owner: DeclarationReflection): string {
  const instance = owner.name.replace(/(?<=.)Client$/, "").replace(/^./, (letter) => letter.toLowerCase());
  return text.replace(/(?<=^### )\w+(?=\(\))/gm, (method) => {
    const receiver = owner.getChildByName(method)?.flags.isStatic ? owner.name : instance;
    return `${receiver}.${method}`;
  });
}
