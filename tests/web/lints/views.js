// `render` of ui/render.js draws again only when the props change, so a view must depend on nothing
// else. This rule follows a view into all functions and constants that it uses, also imported ones.

import fs from "node:fs";
import path from "node:path";
import { Linter } from "eslint";

const CHANGING_GLOBALS =
  /^(document|window|globalThis|location|history|performance|Notification|matchMedia|\w+Storage|inner\w+)$/;
const MUTATOR = /^(add|set|delete|clear|push|pop|shift|unshift|splice)$/;
const TAKES_LISTENER = /(button|addEventListener)$/i;
/** The result of these does not depend on the state that they use: the focus, and a cache. */
const PURE = ["fill", "timeInWords"];

const isFunction = (node) => Boolean(node?.type.includes("Function"));
const contains = ({ range: [start, end] }, { range }) => start <= range[0] && range[1] <= end;

/** Whether this use of a variable changes its content. */
function mutates({ identifier }) {
  let member = identifier;
  while (member.parent.object === member) member = member.parent;
  if (member === identifier) return false;
  const { type, left, callee, operator } = member.parent;
  if (callee === member) return MUTATOR.test(member.property.name);
  if (type === "AssignmentExpression") return left === member;
  return type === "UpdateExpression" || operator === "delete";
}

/** Whether it holds an object of one of the page's own classes, whose methods may change it. */
const isInstance = ({ defs: [{ node }], scope }) =>
  node.init?.type === "NewExpression" && scope.set.has(node.init.callee.name);

const isVariable = (variable) =>
  variable.defs[0].parent?.kind === "let" ||
  isInstance(variable) ||
  variable.references.some(mutates);

function isChangingGlobal({ name, parent }) {
  if (name === "Date") return parent.property?.name === "now" || parent.arguments?.length === 0;
  return CHANGING_GLOBALS.test(name) && !parent.property?.name?.startsWith("create");
}

/** A listener runs later, and reads the module's and the browser's state of that time. */
function isInListener(code, node, view) {
  if (node === view) return false;
  const { type, callee } = node.parent;
  const isAttribute = type === "Property" && isFunction(view);
  const isGiven = isAttribute || (callee && TAKES_LISTENER.test(code.getText(callee)));
  return (isFunction(node) && isGiven) || isInListener(code, node.parent, view);
}

const referencesOf = (code) => code.scopeManager.scopes.flatMap((scope) => scope.references);

const parsed = new Map();

function moduleAt(file) {
  const text = fs.readFileSync(file, "utf8");
  if (parsed.get(file)?.text !== text) {
    const linter = new Linter();
    linter.verify(text, {});
    parsed.set(file, linter.getSourceCode());
  }
  return { file, code: parsed.get(file) };
}

/** The names of the changing things on which a module's constant or function depends. */
function hiddenBehind(module, variable, seen) {
  const [{ node, parent, type }] = variable.defs;
  if (isVariable(variable)) return [variable.name];
  if (PURE.includes(variable.name)) return [];
  if (type !== "ImportBinding")
    return hiddenIn(module, node.init ?? node, seen).map(({ name }) => name);
  if (parent.source.value.includes("/generated")) return [];
  const source = moduleAt(path.join(module.file, "..", parent.source.value));
  const exported = source.code.scopeManager.scopes[1].set.get(node.imported?.name);
  return exported ? hiddenBehind(source, exported, seen) : [variable.name];
}

/** The same for a view, each with the node in it that leads there. */
function hiddenIn(module, view, seen) {
  const { code } = module;
  if (seen.has(view) || view.type.startsWith("Class")) return [];
  seen.add(view);
  const namesOf = (reference) => {
    const { identifier, resolved } = reference;
    const scope = resolved?.scope.type ?? "global";
    if (scope !== "global" && scope !== "module")
      return contains(view, resolved.scope.block) ? [] : [identifier.name];
    if (isInListener(code, identifier, view)) return [];
    if (scope === "module") return hiddenBehind(module, resolved, seen);
    return isChangingGlobal(identifier) ? [identifier.name] : [];
  };
  const own = code
    .getTokens(view)
    .filter(({ type, value }) => type === "Keyword" && value === "this");
  return referencesOf(code)
    .filter(({ identifier }) => contains(view, identifier))
    .flatMap((one) => namesOf(one).map((name) => ({ node: one.identifier, name })))
    .concat(own.map((node) => ({ node, name: "this" })));
}

export const views = {
  meta: {
    messages: {
      hidden: "A view sees only its props, or the screen goes stale: pass {{name}} as a prop.",
      unknown: "Write the view in place, or name a function at the top level of a module.",
    },
  },
  create(context) {
    const module = { file: context.filename, code: context.sourceCode };
    const seen = new Set();
    return {
      "CallExpression[callee.name=render]"(call) {
        const view = call.arguments[2];
        const named = referencesOf(module.code).find(({ identifier }) => identifier === view);
        if (!isFunction(view) && named?.resolved?.scope.type !== "module")
          return context.report({ node: call, messageId: "unknown" });
        for (const { node, name } of hiddenIn(module, view, seen))
          context.report({ node, messageId: "hidden", data: { name } });
      },
    };
  },
};
