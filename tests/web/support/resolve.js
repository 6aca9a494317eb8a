// A module hook. The page's generated modules exist only in the program, so Node gets the copies.

export function resolve(specifier, context, next) {
  const name = /^[./]+(generated(-emoji)?\.js)$/.exec(specifier)?.[1];
  return next(name ? new URL(`../${name}`, import.meta.url).href : specifier, context);
}
