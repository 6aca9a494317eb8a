// `render` of ui/render.js draws again only when the props change, so a view must depend on nothing
// else. This rule follows a view into the functions of its file, but not into imports.

const CHANGING_GLOBALS =
  /^(document|window|globalThis|location|history|performance|Notification|\w+Storage|inner\w+)$/;
const MUTATOR = /^(add|set|delete|clear|push|pop|shift|unshift|splice)$/;
const TAKES_LISTENER = /(button|addEventListener)$/i;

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

function isChanging({ identifier: { name, parent }, resolved }) {
  const definition = resolved?.defs[0];
  if (definition) return definition.parent?.kind === "let" || resolved.references.some(mutates);
  if (name === "Date") return parent.property?.name === "now" || parent.arguments?.length === 0;
  return CHANGING_GLOBALS.test(name) && !parent.property?.name?.startsWith("create");
}

/** The node that gives a constant or a function its value. */
const valueOf = ({ defs: [{ node }] }) => node.init ?? node;

export const views = {
  meta: {
    messages: {
      hidden: "A view sees only its props, or the screen goes stale: pass {{name}} as a prop.",
      unknown: "Write the view in place, or name a function at the top level of a module.",
    },
  },
  create(context) {
    const code = context.sourceCode;
    const references = code.scopeManager.scopes.flatMap((scope) => scope.references);
    const checked = new Set();
    const report = (node, name) => context.report({ node, messageId: "hidden", data: { name } });

    /** A listener runs later, and reads the module's and the browser's state of that time. */
    function isInListener(node, view) {
      if (node === view) return false;
      const { type, callee } = node.parent;
      const isAttribute = type === "Property" && isFunction(view);
      const isGiven = isAttribute || (callee && TAKES_LISTENER.test(code.getText(callee)));
      return (isFunction(node) && isGiven) || isInListener(node.parent, view);
    }

    function check(view) {
      if (checked.has(view) || view.type.startsWith("Class")) return;
      checked.add(view);
      for (const token of code.getTokens(view))
        if (token.type === "Keyword" && token.value === "this") report(token, "this");
      for (const reference of references.filter(({ identifier }) => contains(view, identifier))) {
        const { identifier, resolved } = reference;
        const scope = resolved?.scope.type ?? "global";
        if (scope !== "global" && scope !== "module") {
          if (!contains(view, resolved.scope.block)) report(identifier, identifier.name);
        } else if (!isInListener(identifier, view)) {
          if (isChanging(reference)) report(identifier, identifier.name);
          else if (scope === "module") check(valueOf(resolved));
        }
      }
    }

    return {
      "CallExpression[callee.name=render]"(call) {
        const view = call.arguments[2];
        const variable = references.find(({ identifier }) => identifier === view)?.resolved;
        if (isFunction(view) || variable?.scope.type === "module") check(view);
        else context.report({ node: call, messageId: "unknown" });
      },
    };
  },
};
